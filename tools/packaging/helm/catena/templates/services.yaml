apiVersion: v1
kind: Service
metadata:
  name: {{ include "catena.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "catena.selector" . | nindent 4 }}
  ports:
    - {name: s3, port: {{ .Values.service.port }}, targetPort: s3}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "catena.name" . }}-peers
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  # The pods must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {{- include "catena.selector" . | nindent 4 }}
  ports:
    - {name: server, port: 8335}
    {{- range $name, $port := include "catena.metricsPorts" . | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}}
    {{- end }}
