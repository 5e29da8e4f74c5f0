{{/* The parts that all pods share. They take a dict with root and sandbox. */}}

{{- define "mcphub.pod" -}}
{{- $values := .root.Values -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- if eq .sandbox "userNamespace" }}
hostUsers: false
{{- end }}
securityContext:
  runAsNonRoot: true
  {{- range $field, $value := omit ($values.podSecurityContext | default dict) "runAsNonRoot" "seccompProfile" }}
  {{- if not (kindIs "invalid" $value) }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  seccompProfile:
    {{- if eq .sandbox "none" }}
    type: RuntimeDefault
    {{- else if and (eq .sandbox "userNamespace") $values.worker.seccompProfile }}
    type: Localhost
    localhostProfile: {{ quote $values.worker.seccompProfile }}
    {{- else }}
    type: Unconfined
    {{- end }}
{{- with $values.sidecars }}
initContainers:
  {{- range . }}
  - {{ toJson (merge (dict "restartPolicy" "Always") .) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "mcphub.container" -}}
{{- $values := .root.Values -}}
{{- if $values.image.digest -}}
image: {{ printf "%s@%s" $values.image.repository $values.image.digest | quote }}
{{- else -}}
image: {{ printf "%s:%s" $values.image.repository ($values.image.tag | default .root.Chart.AppVersion) | quote }}
{{- end }}
imagePullPolicy: {{ $values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  {{- if eq .sandbox "privileged" }}
  privileged: true
  {{- else }}
  allowPrivilegeEscalation: false
  {{- end }}
  {{- if eq .sandbox "userNamespace" }}
  procMount: Unmasked
  appArmorProfile: {type: Unconfined}
  {{- end }}
{{- with $values.existingSecrets }}
envFrom:
  {{- range . }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
{{- end }}
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  {{- with $values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* mcphub.volumes takes a dict with root and size. */}}
{{- define "mcphub.volumes" -}}
- {name: data, emptyDir: {sizeLimit: {{ .size }}}}
- {name: tmp, emptyDir: {sizeLimit: {{ .size }}}}
{{- with .root.Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* mcphub.placement takes the values of web or worker. */}}
{{- define "mcphub.placement" -}}
{{- range $field := list "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- with get $ $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* mcphub.env takes a dict with root and settings. toJson keeps large numbers from getting an exponent.
YAML reads off as false, which the hub takes for off. */}}
{{- define "mcphub.env" -}}
- name: MCPHUB_DATABASE
  valueFrom:
    secretKeyRef: {name: {{ quote .root.Values.database.existingSecret }}, key: {{ quote .root.Values.database.key }}}
{{- range $name, $value := .settings }}
- name: {{ printf "MCPHUB_%s" (upper $name | replace "-" "_") }}
  {{- if kindIs "slice" $value }}
  value: {{ join "," $value | quote }}
  {{- else if kindIs "string" $value }}
  value: {{ quote $value }}
  {{- else }}
  value: {{ toJson $value | quote }}
  {{- end }}
{{- end }}
{{- with .root.Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}
