# A swarm as an indexed Job, for Kubernetes 1.29 or later. Set `image` to one whose working directory has rollcall installed.
# Each pod logs its result as one line of JSON. When the Job has ended:
#
#   for pod in $(kubectl get pods -l job-name=swarm -o name); do kubectl logs "$pod" | grep '^{' > "${pod#pod/}.json" || rm "${pod#pod/}.json"; done
#   npx rollcall sim merge swarm-*.json
apiVersion: batch/v1
kind: Job
metadata:
  name: swarm
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  # A failing seed fails again, so no shard is retried. The others run to their end.
  backoffLimitPerIndex: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: swarm
          image: my-service
          # The completion index starts at 0 and shards at 1. Keep the 8 equal to `completions`, and the workers to the CPUs.
          command:
            - sh
            - -c
            - exec npx rollcall sim swarm --seeds 1..10000 --shard "$((JOB_COMPLETION_INDEX + 1))/8" --workers 2 --json
          resources:
            requests:
              cpu: 2
              memory: 2Gi
