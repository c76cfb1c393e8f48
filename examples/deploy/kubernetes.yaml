# Three pods that know one another. The key is not in this file:
#   kubectl create secret generic hello-rollcall --from-literal=key="$(openssl rand -base64 32)"
#   kubectl apply -f kubernetes.yaml
apiVersion: v1
kind: Service
metadata:
  name: hello-members
spec:
  # No address of its own: the name stands for the addresses of all pods. It is the only seed.
  clusterIP: None
  # Also of those that are not ready. A pod is ready when it has looked for the others, so it must find them before.
  publishNotReadyAddresses: true
  selector:
    app: hello
  ports:
    - name: rollcall
      port: 7390
      protocol: UDP
---
# What your users call: HTTP, ready pods only.
apiVersion: v1
kind: Service
metadata:
  name: hello
spec:
  selector:
    app: hello
  ports:
    - name: http
      port: 80
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello
spec:
  replicas: 3
  selector:
    matchLabels:
      app: hello
  template:
    metadata:
      labels:
        app: hello
    spec:
      # After SIGTERM the service itself serves on for 7 s, until no balancer sends it anything: it needs no preStop. The rest is for
      # requests that are under way, and then for the leave, which takes up to 8 s.
      # If your service cannot wait, give its container lifecycle: { preStop: { exec: { command: [sleep, "7"] } } }
      terminationGracePeriodSeconds: 30
      containers:
        - name: hello
          image: hello:1 # yours
          securityContext: # what the "restricted" Pod Security level requires
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
            seccompProfile:
              type: RuntimeDefault
          resources:
            requests:
              cpu: 50m # for rollcall, and the least that a limit must leave it; add your service's share
              memory: 64Mi # for Node and rollcall; add your service's share
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Keeps this service apart from its pods in other namespaces, which may get an address that it had.
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: ROLLCALL_CLUSTER
              value: hello.$(NAMESPACE)
            - name: ROLLCALL_SEEDS
              value: hello-members
            - name: ROLLCALL_KEY
              valueFrom:
                secretKeyRef:
                  name: hello-rollcall
                  key: key
          ports:
            - name: http
              containerPort: 8080
            - name: rollcall
              containerPort: 7390
              protocol: UDP
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 2
