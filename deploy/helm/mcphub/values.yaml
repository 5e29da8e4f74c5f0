image:
  # Required: the registry and name to which you pushed the image of deploy/Dockerfile.
  repository: ""
  # The default is the chart's appVersion. A digest wins over the tag.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Required: the public URL. The Ingress takes its host and path from it.
baseUrl: ""

# Required: a Secret with the URL of PostgreSQL.
database:
  existingSecret: ""
  key: MCPHUB_DATABASE
  # max_connections of PostgreSQL, or the limit of your pooler. The chart divides it among the most pods that can run
  # during an upgrade, and gives each 4 to 16. settings.database-connections replaces the result.
  maxConnections: 100

# Required: s3://BUCKET?region=REGION, or file:///DIR on a shared volume in extraVolumes.
blobs: ""

# Further settings of the hub by their names, such as `signup: open` or `trusted-proxies: [10.42.0.0/16]`.
settings: {}

# Secrets whose keys become environment variables, such as MCPHUB_CACHE, MCPHUB_SMTP_URL, or AWS_SECRET_ACCESS_KEY.
existingSecrets: []

# These apply to all pods except runners.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Containers that start before the hub and end after it, such as a proxy for the database. They need Kubernetes 1.29.
sidecars: []

# On OpenShift, which assigns these IDs itself, set all three to null.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# How long a pod keeps answering after it is told to stop, while load balancers remove it.
shutdownDelaySeconds: 10

web:
  replicas: 2
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1Gi}
  # The limit for each of /data and /tmp, which hold search indexes and unfinished uploads.
  diskSize: 10Gi
  autoscaling: {enabled: false, minReplicas: 2, maxReplicas: 10, cpuPercent: 70}
  disruptionBudget: {enabled: true, maxUnavailable: 1}
  settings: {}
  podAnnotations: {}
  podLabels: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

worker:
  replicas: 1
  # How workers get the user namespaces in which scans run servers:
  #   userNamespace  needs Kubernetes 1.33, containerd 2 or CRI-O, and Linux 6.3
  #   privileged     for older clusters; the process still runs without root and without capabilities
  #   none           meets the Pod Security Standard "restricted"; scans use Landlock, and cannot run container images
  sandbox: userNamespace
  # For userNamespace: the path of deploy/seccomp.json below the kubelet's seccomp directory. Without it, the pod has
  # no seccomp filter. Servers in the sandbox always have one.
  seccompProfile: ""
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 3Gi}
  # Scans unpack container images of up to 4 GiB.
  diskSize: 20Gi
  autoscaling: {enabled: false, minReplicas: 1, maxReplicas: 5, cpuPercent: 80}
  disruptionBudget: {enabled: true, maxUnavailable: 1}
  settings: {}
  podAnnotations: {}
  podLabels: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

# Hosted endpoints.
hosting:
  enabled: false
  # A Secret with two different random keys, MCPHUB_HOSTING_KEY and MCPHUB_RUNNER_KEY. Runners only get the second.
  existingSecret: ""

# Runners start the servers of hosted endpoints. They use worker.sandbox and worker.seccompProfile.
runner:
  replicas: 2
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 4Gi}
  # The volume of each runner, for packages and the saved files of members. An upgrade cannot change these two.
  diskSize: 20Gi
  storageClassName: ""
  disruptionBudget: {enabled: true, maxUnavailable: 1}
  # For example, HTTPS_PROXY, NPM_CONFIG_REGISTRY, or your certificates.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  podLabels: {}
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

# A job updates the schema before each install and upgrade. Without it, the first new pod does.
migration:
  enabled: true
  timeoutSeconds: 1800
  # For example, to keep out a service mesh whose proxy would never end.
  podAnnotations: {}
  podLabels: {}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}

serviceAccount:
  create: true
  name: ""
  # For example, the role that may use the bucket.
  annotations: {}

service:
  type: ClusterIP
  port: 80
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  # A Secret with the certificate.
  tlsSecret: ""

networkPolicy:
  enabled: true
  # The peers that may connect to the hub and to its metrics. An empty list allows all.
  webFrom: []
  metricsFrom: []
  # With true, pods reach only DNS, public addresses, and what the rules in egress allow, such as your database.
  restrictEgress: false
  egress: []
  # Runners get these rules instead of egress, such as for a package mirror and settings.hosting-networks.
  runnerEgress: []

# For the Prometheus Operator.
podMonitor:
  enabled: false
  labels: {}
