image:
  repository: localhost/lanternist
  tag: ""      # default: the version of the chart
  digest: ""   # sha256:…; replaces the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of an existing Secret. Its keys become environment variables, such as DATABASE_URL and LANTERNIST_TOKEN.
# Required.
secret: ""

# The text of lanternist.yaml: --set-file config=lanternist.yaml. Required.
# The chart replaces the folders, http.listen, cluster.node and the pattern of the views.
config: ""
# Selects one of its environments, in place of LANTERNIST_ENV. Required if it has that section.
environment: ""
# The texts of the view files, by name: --set-file views.orders=views/orders.yaml
views: {}
# The texts of other files beside lanternist.yaml, by file name: processes, folds, rules and CAs.
files: {}

# With true, the pods form a cluster, whose state is at journal.url or else in the source.
cluster: false
replicas: 1   # more need cluster: true

# After an upgrade or a rollback, a Job runs `lanternist apply`.
apply:
  enabled: true
  awaitFiles: 3m   # how long Kubernetes may take to update the files in the pods
  wait: true       # the Job ends when all views are built
  # Adds a Job that runs `lanternist apply --prepare --wait` after an upgrade, also without `enabled`. Its hook has the
  # weight -10, and that of the apply 0. Give your migrations a weight between them.
  prepare: false

# The arguments of a command that needs stopped daemons, such as [source, accept-gap].
# While this is set, no daemon runs, and each upgrade runs the command on the first volume.
maintenance: []

# The volume of each pod. Kubernetes refuses a change after the installation.
persistence:
  size: 64Gi         # the mirror; without a cluster, also the journal of up to 50GiB
  storageClass: ""   # default: that of Kubernetes

service:
  type: ClusterIP
  port: 8080
  annotations: {}

readinessPath: /readyz?for=reads

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# As in the specification of a pod. They also apply to the Jobs.
env: []
volumes: []
volumeMounts: []
serviceAccountName: ""
nodeSelector: {}
tolerations: []
affinity: {}
podLabels: {}

podAnnotations: {}   # of the daemons
