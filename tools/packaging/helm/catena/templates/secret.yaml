{{- if not .Values.existingSecret }}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (include "catena.name" .)).data | default dict }}
{{- $entries := list "cluster-secret" "root-secret" }}
{{- range .Values.accessKeys }}{{ $entries = append $entries (printf "key-%s" .id) }}{{ end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "catena.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, so their secrets do too.
    helm.sh/resource-policy: keep
data:
  {{- /* Stored entries stay: pods of the previous revision need them to restart during an upgrade. */}}
  {{- range concat $entries (keys $stored) | uniq | sortAlpha }}
  {{ . }}: {{ get $stored . | default (randAlphaNum 40 | b64enc) | quote }}
  {{- end }}
{{- end }}
