# The service of kubernetes.yaml with a lease. Voters need stable names, so this replaces that file's Deployment. Keep its Services.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hello
spec:
  serviceName: hello-members
  replicas: 3
  # By default, one unready voter blocks the replacement of all later ones. Start a rollout only while all are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: hello
  template:
    metadata:
      labels:
        app: hello
    spec:
      terminationGracePeriodSeconds: 30
      # Losing a node with two voters loses the majority. A cluster with too few nodes still runs every pod.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname # with several zones, add the same for topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: hello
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
            # Further replicas compete for the lease without voting, so scaling above three needs no change here.
            - name: VOTERS
              value: hello-0,hello-1,hello-2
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
          # A voter is ready only once it votes, so a rollout of healthy voters keeps the majority.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 2
---
# The same for draining a node.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hello
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: hello
