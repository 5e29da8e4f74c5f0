{{/* The name leaves room for the longest suffix. */}}
{{- define "mcphub.name" -}}
{{- ternary .Release.Name (printf "%s-mcphub" .Release.Name) (contains "mcphub" .Release.Name) | trunc 54 | trimSuffix "-" -}}
{{- end }}

{{- define "mcphub.selector" -}}
app.kubernetes.io/name: mcphub
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "mcphub.labels" -}}
{{ include "mcphub.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | quote }}
{{- end }}

{{- define "mcphub.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "mcphub.name" .) "default" .Values.serviceAccount.create) -}}
{{- end }}
