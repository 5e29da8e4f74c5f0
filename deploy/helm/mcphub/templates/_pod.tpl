{{/* The parts that all pods share. They take a dict with root, sandbox, and optionally persistent.
Runners only use mcphub.basePod and mcphub.baseContainer, which give no access to the hub's secrets. */}}

{{- define "mcphub.basePod" -}}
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
  {{- /* Otherwise each start would change the modes of all saved files. */}}
  {{- if and .persistent (not ($values.podSecurityContext).fsGroupChangePolicy) }}
  fsGroupChangePolicy: OnRootMismatch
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
{{- end }}

{{- define "mcphub.pod" -}}
{{ include "mcphub.basePod" . }}
{{- with .root.Values.sidecars }}
initContainers:
  {{- range . }}
  - {{ toJson (merge (dict "restartPolicy" "Always") .) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "mcphub.baseContainer" -}}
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
{{- end }}

{{- define "mcphub.container" -}}
{{- $values := .root.Values -}}
{{ include "mcphub.baseContainer" . }}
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

{{/* mcphub.spread takes a dict with root and role. */}}
{{- define "mcphub.spread" -}}
topologySpreadConstraints:
  {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
  - topologyKey: {{ . }}
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- include "mcphub.selector" $.root | nindent 8 }}
        app.kubernetes.io/component: {{ $.role }}
  {{- end }}
{{- end }}

{{/* mcphub.placement takes the values of web, worker, or runner. */}}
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
