{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "catena.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
    {{- with .Values.metrics.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "catena.selector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    {{- range append (include "catena.metricsPorts" . | fromYaml | keys | sortAlpha) "server" }}
    - port: {{ . }}
      path: /metrics
      interval: {{ $.Values.metrics.serviceMonitor.interval }}
      relabelings:
        {{- /* The rules in alerts.yml expect job names that start with "catena". */}}
        - {action: replace, targetLabel: job, replacement: catena-{{ splitList "-" . | first }}}
        {{- if eq . "master" }}
        # Only the first three pods run a master.
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_name], regex: ".*-[012]"}
        {{- end }}
    {{- end }}
{{- end }}
