{{- $volumes := until (int .Values.volumes.count) }}
{{- $metricsPorts := include "catena.metricsPorts" . | fromYaml }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "catena.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.hosts }}
  serviceName: {{ include "catena.name" . }}-peers
  # No pod is ready without a quorum, so they start together. Upgrades still replace one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: {{- include "catena.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "catena.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      # Service links would add variables whose names start with CATENA_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
      {{- with get $.Values $field }}
      {{ $field }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      affinity:
        nodeAffinity: {{- toYaml .Values.nodeAffinity | nindent 10 }}
        {{- if .Values.onePodPerNode }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "catena.selector" . | nindent 18 }}
        {{- end }}
      containers:
        - name: catena
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - server
            {{- if and $metricsPorts (not .Values.metrics.adminApi) }}
            - --gateway-option=admin-api=false
            {{- end }}
            {{- range $volumes }}
            - /volumes/{{ . }}
            {{- end }}
          env:
            - name: CATENA_HOST
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CATENA_ADVERTISE, value: "$(CATENA_HOST).{{ include "catena.domain" . }}"}
            - {name: CATENA_PEERS, value: {{ include "catena.peers" . | quote }}}
            - {name: CATENA_CLUSTER_SECRET_FILE, value: /secrets/cluster-secret}
            - {name: CATENA_ROOT_KEY, value: {{ .Values.rootKey | quote }}}
            - {name: CATENA_ROOT_SECRET_FILE, value: /secrets/root-secret}
            - {name: CATENA_HEALTH_LISTEN, value: "0.0.0.0:8335"}
            {{- with $metricsPorts }}
            - {name: CATENA_ADMIN_LISTEN, value: "0.0.0.0:{{ .gateway }}"}
            - {name: CATENA_METRICS_LISTEN, value: "0.0.0.0:{{ .master }}"}
            {{- end }}
            {{- with include "catena.buckets" . }}
            - {name: CATENA_BUCKETS, value: {{ quote . }}}
            {{- end }}
            {{- range $i, $key := .Values.accessKeys }}
            - name: KEY_SECRET_{{ $i }}
              valueFrom:
                secretKeyRef: {name: {{ include "catena.secretName" $ }}, key: key-{{ .id }}}
            {{- end }}
            {{- with include "catena.accessKeys" . }}
            - {name: CATENA_ACCESS_KEYS, value: {{ quote . }}}
            {{- end }}
            {{- if (.Values.sts).roles }}
            - {name: CATENA_STS_ROLES, value: /sts/roles.json}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: s3, containerPort: 8333}
            - {name: server, containerPort: 8335}
            {{- range $name, $port := $metricsPorts }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
          # Passes during recovery and while the pod waits for its peers, so there is no startup probe.
          livenessProbe:
            httpGet: {path: /health/live, port: server}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Fails after a restart until the pod's replicas have caught up. Upgrades and evictions wait for that (D92).
          readinessProbe:
            httpGet: {path: /health/started, port: server}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
          {{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
          # Keeps serving until the Service has stopped sending new connections to this pod.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: secrets, mountPath: /secrets, readOnly: true}
            {{- range $volumes }}
            - {name: data-{{ . }}, mountPath: /volumes/{{ . }}}
            {{- end }}
            {{- if (.Values.sts).roles }}
            - {name: sts, mountPath: /sts, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: secrets
          secret:
            secretName: {{ include "catena.secretName" . }}
            defaultMode: 288 # 0440
        {{- if (.Values.sts).roles }}
        - name: sts
          projected:
            sources:
              - configMap: {name: {{ include "catena.name" . }}-sts}
              {{- if (.Values.sts.kubernetes).issuer }}
              - configMap: {name: kube-root-ca.crt}
              - serviceAccountToken: {path: token}
              {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    {{- range $volumes }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data-{{ . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.volumes.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.volumes.size | quote }}
    {{- end }}
