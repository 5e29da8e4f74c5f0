{{/* The name leaves room for the longest suffix. */}}
{{- define "mcphub.name" -}}
{{- ternary .Release.Name (printf "%s-mcphub" .Release.Name) (contains "mcphub" .Release.Name) | trunc 54 | trimSuffix "-" -}}
{{- end }}

{{- define "mcphub.selector" -}}
app.kubernetes.io/name: mcphub
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* mcphub.peer selects pods in a network policy. It takes a dict with root and roles. */}}
{{- define "mcphub.peer" -}}
- podSelector:
    matchLabels:
      {{- include "mcphub.selector" .root | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: {{ toJson .roles }}}
{{- end }}

{{- define "mcphub.labels" -}}
{{ include "mcphub.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | quote }}
{{- end }}

{{- define "mcphub.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "mcphub.name" .) "default" .Values.serviceAccount.create) -}}
{{- end }}
