# Three containers of one service: docker compose up --build
services:
  hello:
    build: .
    deploy:
      replicas: 3
    environment:
      ROLLCALL_CLUSTER: hello
      ROLLCALL_SEEDS: hello # this service's name stands for all its containers
      ROLLCALL_KEY: ${ROLLCALL_KEY:?make one with "openssl rand -base64 32"}
    ports:
      - "8080-8082:8080" # HTTP, one port of the machine for each container; members reach each other without
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:8080/ready').then((response) => process.exit(response.ok ? 0 : 1))"]
      interval: 5s
    stop_grace_period: 30s # the service waits 7 s before it drains, and the default is 10 s
    restart: on-failure
