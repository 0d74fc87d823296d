{{- if (.Values.sts).roles }}
{{- $providers := deepCopy (.Values.sts.providers | default dict) }}
{{- with (.Values.sts.kubernetes).issuer }}
{{- $_ := set $providers "kubernetes" (dict
      "issuer" .
      "audience" ($.Values.sts.kubernetes.audience | default "catena")
      "jwks_url" "https://kubernetes.default.svc/openid/v1/jwks"
      "ca_file" "/sts/ca.crt"
      "token_file" "/sts/token") }}
{{- end }}
{{- range $name, $role := .Values.sts.roles }}
{{- if not (hasKey $providers $role.provider) }}
{{- fail (printf "the role %s names the provider %s: add it to sts.providers, or set sts.kubernetes.issuer" $name $role.provider) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "catena.name" . }}-sts
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "catena.labels" . | nindent 4 }}
data:
  roles.json: {{ dict "providers" $providers "roles" .Values.sts.roles | toJson | quote }}
{{- end }}
