{{- $name := include "catena.name" . }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace | quote }}
  # Not the selector's labels, or the Services and the disruption budget would count this pod.
  labels:
    app.kubernetes.io/name: catena-test
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext: {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" }}
  {{- with get $.Values $field }}
  {{ $field }}: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  containers:
    - name: test
      image: {{ .Values.testImage | default "docker.io/curlimages/curl:8.11.1" | quote }}
      command: [sh, -c, {{ .Files.Get "files/test.sh" | replace "$" "$$" | quote }}]
      env:
        - {name: PODS, value: "{{ range until (int .Values.hosts) }}{{ $name }}-{{ . }}.{{ include "catena.domain" $ }} {{ end }}"}
        - {name: SERVICE, value: "{{ $name }}.{{ .Release.Namespace }}.svc:{{ .Values.service.port }}"}
        - {name: ROOT_KEY, value: {{ .Values.rootKey | quote }}}
        - name: ROOT_SECRET
          valueFrom:
            secretKeyRef: {name: {{ include "catena.secretName" . }}, key: root-secret}
      resources:
        requests: {cpu: 10m, memory: 16Mi}
        limits: {cpu: 500m, memory: 64Mi}
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities:
          drop: [ALL]
      terminationMessagePolicy: FallbackToLogsOnError
