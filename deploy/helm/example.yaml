# helm install hub deploy/helm/mcphub --values deploy/helm/example.yaml
image:
  repository: registry.example.com/acme/mcphub
  tag: 1.2.0

baseUrl: https://hub.example.com
blobs: s3://acme-hub?region=eu-central-1

# The Secret has MCPHUB_DATABASE, MCPHUB_CACHE, and the keys for the bucket.
database: {existingSecret: mcphub}
existingSecrets: [mcphub]

settings:
  trusted-proxies: [10.42.0.0/16]

web:
  autoscaling: {enabled: true}

ingress:
  enabled: true
  className: traefik
  tlsSecret: hub-tls
