{{/* mcphub.replica is not empty in a further region, whose database is read-only. It gets no workers, runners, or migration. */}}
{{- define "mcphub.replica" -}}
{{- .Values.web.settings.primary | default .Values.settings.primary | default "" -}}
{{- end }}

{{- define "mcphub.roles" -}}
web{{ if not (include "mcphub.replica" .) }} worker{{ end }}
{{- end }}

{{/* mcphub.runner is the role of runners, or empty if there are none. */}}
{{- define "mcphub.runner" -}}
{{ if and (.Values.hosting).enabled (not (include "mcphub.replica" .)) }}runner{{ end }}
{{- end }}

{{/* mcphub.mostPods includes the quarter more that runs during an upgrade. */}}
{{- define "mcphub.mostPods" -}}
{{- $pods := 0 }}
{{- range splitList " " (include "mcphub.roles" .) }}
{{- $values := get $.Values . }}
{{- $most := ternary $values.autoscaling.maxReplicas $values.replicas $values.autoscaling.enabled }}
{{- $pods = add $pods $most (div (add $most 3) 4) }}
{{- end }}
{{- $pods }}
{{- end }}

{{/* mcphub.connections is the share of a pod. Ten connections stay free for the migration, commands, and superusers. */}}
{{- define "mcphub.connections" -}}
{{- div (sub .Values.database.maxConnections 10) (include "mcphub.mostPods" .) }}
{{- end }}
