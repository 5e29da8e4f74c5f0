{{- if and .Values.migration.enabled (not (include "mcphub.replica" .)) }}
{{- $pod := dict "root" . "sandbox" "none" }}
# A rollback needs no job, because the previous release runs on the new schema.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "mcphub.name" . }}-migrate
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mcphub.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    checkov.io/skip1: CKV_K8S_11=A CPU limit would only make the migration slower.
    checkov.io/skip2: CKV_K8S_15=Operators choose image.pullPolicy, and tags of releases do not move.
    checkov.io/skip3: CKV_K8S_35=The hub reads secrets from its environment.
    checkov.io/skip4: CKV_K8S_43=Operators can set image.digest.
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ int64 .Values.migration.timeoutSeconds }}
  template:
    metadata:
      labels:
        {{- include "mcphub.selector" . | nindent 8 }}
        app.kubernetes.io/component: migrate
        {{- with .Values.migration.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.migration.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "mcphub.pod" $pod | nindent 6 }}
      {{- include "mcphub.placement" (omit .Values.web "affinity") | indent 6 }}
      {{- /* The chart's own service account does not exist before the first install. */}}
      {{- if not .Values.serviceAccount.create }}
      serviceAccountName: {{ include "mcphub.serviceAccount" . }}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: migrate
          {{- include "mcphub.container" $pod | nindent 10 }}
          args: [admin, migrate]
          env:
            {{- include "mcphub.env" (dict "root" . "settings" dict) | nindent 12 }}
          resources: {{ toJson .Values.migration.resources }}
      volumes:
        {{- include "mcphub.volumes" (dict "root" . "size" "1Gi") | nindent 8 }}
{{- end }}
