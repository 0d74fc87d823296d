{{- if gt (int .Values.hosts) 1 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "catena.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "catena.selector" . | nindent 6 }}
{{- end }}
