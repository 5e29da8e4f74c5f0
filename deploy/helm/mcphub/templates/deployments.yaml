{{- range $role := splitList " " (include "mcphub.roles" .) }}
{{- $values := get $.Values $role }}
{{- $pod := dict "root" $ "sandbox" ($values.sandbox | default "none") }}
{{- $fixed := dict
  "role" $role
  "addr" ":8080"
  "metrics-addr" ":9090"
  "data" "/data"
  "base-url" $.Values.baseUrl
  "blobs" $.Values.blobs
  "migrate" (ternary "off" "auto" $.Values.migration.enabled)
  "shutdown-delay" (printf "%ds" (ternary (int $.Values.shutdownDelaySeconds) 0 (eq $role "web")))
}}
{{- $connections := include "mcphub.connections" $ | min 16 | max 4 }}
{{- $settings := mergeOverwrite (dict "log-format" "json" "database-connections" $connections) (deepCopy $.Values.settings) (deepCopy $values.settings) }}
{{- range $name := concat (keys $fixed) (list "database" "hosting-key" "runner-key") }}
{{- if hasKey $settings $name }}
{{- fail (printf "settings.%s is set by the chart; remove it, and see values.yaml" $name) }}
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "mcphub.name" $ }}-{{ $role }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "mcphub.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
  annotations:
    checkov.io/skip1: CKV_K8S_11=A CPU limit would throttle requests on an idle node.
    checkov.io/skip2: CKV_K8S_15=Operators choose image.pullPolicy, and tags of releases do not move.
    checkov.io/skip3: CKV_K8S_35=The hub reads secrets from its environment, and passes none to scans.
    checkov.io/skip4: CKV_K8S_43=Operators can set image.digest.
    {{- if ne $pod.sandbox "none" }}
    checkov.io/skip5: CKV_K8S_31=The default seccomp profile forbids the sandbox; see worker.seccompProfile.
    {{- end }}
spec:
  {{- if not $values.autoscaling.enabled }}
  replicas: {{ $values.replicas }}
  {{- end }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 25%}
  selector:
    matchLabels:
      {{- include "mcphub.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
  template:
    metadata:
      labels:
        {{- include "mcphub.selector" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $role }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "mcphub.pod" $pod | nindent 6 }}
      {{- include "mcphub.placement" $values | indent 6 }}
      serviceAccountName: {{ include "mcphub.serviceAccount" $ }}
      terminationGracePeriodSeconds: {{ add $.Values.shutdownDelaySeconds 25 }}
      {{- include "mcphub.spread" (dict "root" $ "role" $role) | nindent 6 }}
      containers:
        - name: mcphub
          {{- include "mcphub.container" $pod | nindent 10 }}
          {{- /* As a variable, this would also apply to kubectl exec, whose output is in no log. */}}
          args: [serve{{ if not (hasKey $settings "secret-output") }}, --secret-output=off{{ end }}]
          env:
            {{- include "mcphub.env" (dict "root" $ "settings" (mergeOverwrite $settings $fixed)) | nindent 12 }}
            {{- if ($.Values.hosting).enabled }}
            {{- range list "MCPHUB_HOSTING_KEY" "MCPHUB_RUNNER_KEY" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef: {name: {{ quote $.Values.hosting.existingSecret }}, key: {{ . }}}
            {{- end }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: metrics, containerPort: 9090}
          # Without shared engines, a new pod first builds its search indexes.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson $values.resources }}
      volumes:
        {{- include "mcphub.volumes" (dict "root" $ "size" $values.diskSize) | nindent 8 }}
{{- end }}
