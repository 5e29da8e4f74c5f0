image: {repository: hub.test/mcphub, tag: "1", pullPolicy: Never}
baseUrl: http://localhost
blobs: s3://hub?endpoint=http://192.0.2.1:7070&use_path_style=true&region=us-east-1
database: {existingSecret: hub}
existingSecrets: [hub]
extraEnv:
  - {name: AWS_EC2_METADATA_DISABLED, value: "true"}

settings:
  offline: true
  starter: false
  rate-limit: 0
  max-bundle: 67108864
  trusted-proxies: [203.0.113.1, 192.0.2.1]

# The old and the new pods must fit on two cores.
web:
  resources: {requests: {cpu: 50m}}
worker:
  resources: {requests: {cpu: 50m}}
  autoscaling: {enabled: true, maxReplicas: 1}
runner:
  resources: {requests: {cpu: 50m}}

ingress: {enabled: true}
networkPolicy: {restrictEgress: true}
