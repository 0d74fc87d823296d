# docs/guides/containers.md explains how to install, upgrade and resize a release.

image:
  # Required. No image is published: build one and push it to your own registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
# The image for `helm test`. It needs sh, and curl 7.88 or newer. Default: docker.io/curlimages/curl:8.11.1.
testImage: ""

# The number of pods: 1, or 3 and more. Each pod is one Catena host.
hosts: 3
# Confirms that the hosts which a lower number removes have been drained.
allowScaleDown: false
# Lets an upgrade start while a pod is not ready. Kubernetes may then stop a second pod, which causes downtime.
allowUnreadyUpgrade: false

# The volumes of each pod, with one storage node per volume. Kubernetes does not let an upgrade change these values.
volumes:
  count: 1
  size: 100Gi
  # Default: the cluster's default class.
  storageClass: ""

# The id of the access key that owns all buckets and may use the admin API.
rootKey: admin
# Buckets to create, such as {name: uploads}, {name: documents, versioning: true} or {name: audit, objectLock: true}.
buckets: []
# Access keys to create, such as {id: app, grants: {uploads: write, "logs-*": read}}.
accessKeys: []
# A Secret with the entries cluster-secret, root-secret and, for each access key, key-ID. By default the chart generates
# one. Set this if you deploy the output of `helm template`, as Argo CD does: each run would generate new secrets.
existingSecret: ""

# Temporary credentials for OpenID Connect tokens (docs/guides/sts.md).
sts:
  # With an issuer, this cluster's service accounts are the provider `kubernetes`. To find the issuer, run
  # `kubectl get --raw /.well-known/openid-configuration`. The pods then read its public keys from the API server.
  kubernetes:
    issuer: ""
    audience: catena
  # Other providers, such as {sso: {issuer: "https://sso.example.com", audience: catena}}.
  providers: {}
  # Such as {app: {provider: kubernetes, key: app, claims: {sub: "system:serviceaccount:shop:app"}}}.
  roles: {}

# The S3 endpoint.
service:
  type: ClusterIP
  port: 8333
  annotations: {}

metrics:
  # Opens the metrics ports, and the gateway's admin page, to the pod network. They have no authentication.
  enabled: false
  # The admin API shares the gateway's metrics port, so enabling metrics turns it off. This keeps it on, and reachable
  # from other pods with an admin key. The console needs it for keys, quotas, drain and maintenance.
  adminApi: false
  serviceMonitor:
    # Needs the Prometheus Operator. Implies metrics.enabled.
    enabled: false
    interval: 30s
    labels: {}

# Keeps the pods on different Kubernetes nodes. Without it, one machine can hold every replica of an object.
onePodPerNode: true
nodeAffinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}

resources:
  requests:
    cpu: 500m
    memory: 1Gi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# More settings of `catena server`, such as {name: CATENA_LOG_LEVEL, value: debug}, and the files that they name.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
