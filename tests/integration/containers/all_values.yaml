# Changes every value of the chart that affects its output (chart_values.sh).
image: {repository: registry.example.com/catena, tag: "1", pullPolicy: Always}
imagePullSecrets: [{name: registry}]
hosts: 5
volumes: {count: 12, size: 4Ti, storageClass: local}
rootKey: "12345"
buckets: [{name: uploads}, {name: documents, versioning: true}, {name: audit, objectLock: true}]
accessKeys: [{id: app, grants: {uploads: write, "logs-*": read}}, {id: backup, grants: {"*": read}}]
existingSecret: mine
sts:
  kubernetes: {issuer: "https://127.0.0.1:6443"}
  providers: {sso: {issuer: "https://127.0.0.1:6443/sso", audience: storage}}
  roles: {app: {provider: kubernetes, key: app, claims: {sub: "system:serviceaccount:storage:app"}, max_seconds: 7200}}
service: {type: LoadBalancer, port: 80, annotations: {example.com/internal: "true"}}
metrics: {enabled: true, adminApi: true, serviceMonitor: {enabled: true, interval: 1m, labels: {release: prometheus}}}
onePodPerNode: false
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms: [{matchExpressions: [{key: disks, operator: Exists}]}]
nodeSelector: {role: storage}
tolerations: [{key: storage, operator: Exists}]
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: DoNotSchedule
    labelSelector: {matchLabels: {app.kubernetes.io/name: catena}}
priorityClassName: storage
podAnnotations: {example.com/team: storage}
resources: {limits: {memory: 16Gi}}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
extraEnv: [{name: CATENA_GATEWAY_OPTIONS, value: tls-cert=/tls/tls.crt tls-key=/tls/tls.key}]
extraVolumes: [{name: tls, secret: {secretName: s3-tls, defaultMode: 288}}]
extraVolumeMounts: [{name: tls, mountPath: /tls, readOnly: true}]
