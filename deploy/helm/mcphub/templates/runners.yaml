{{- if include "mcphub.runner" . }}
{{- $values := .Values.runner }}
{{- $pod := dict "root" . "sandbox" .Values.worker.sandbox "persistent" true }}
{{- /* A StatefulSet whose name has more than 52 characters cannot create pods. */}}
{{- $name := printf "%s-runner" (include "mcphub.name" . | trunc 45 | trimSuffix "-") }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mcphub.labels" . | nindent 4 }}
    app.kubernetes.io/component: runner
spec:
  replicas: {{ $values.replicas }}
  # This Service need not exist, because each runner registers its address with the hub.
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  # A runner answers its probe before it has registered.
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "mcphub.selector" . | nindent 6 }}
      app.kubernetes.io/component: runner
  template:
    metadata:
      labels:
        {{- include "mcphub.selector" . | nindent 8 }}
        app.kubernetes.io/component: runner
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- /* Runners do not get the hub's service account, whose cloud role may write to the bucket. */}}
      {{- include "mcphub.basePod" $pod | nindent 6 }}
      {{- include "mcphub.placement" $values | indent 6 }}
      {{- include "mcphub.spread" (dict "root" . "role" "runner") | nindent 6 }}
      # Open calls get 20 seconds. Then the runner encrypts the saved files.
      terminationGracePeriodSeconds: 60
      containers:
        - name: runner
          {{- include "mcphub.baseContainer" $pod | nindent 10 }}
          command: [tini, --, mcpm]
          args:
            - runner
            - --registry=http://{{ include "mcphub.name" . }}.{{ .Release.Namespace }}.svc:{{ .Values.service.port }}
            - --listen=[$(POD_IP)]:7118
          env:
            - {name: MCPM_HOME, value: /data/mcpm}
            - {name: MCPM_UPDATE_NOTICE, value: "0"}
            - name: MCPM_RUNNER_KEY
              valueFrom:
                secretKeyRef: {name: {{ quote .Values.hosting.existingSecret }}, key: MCPHUB_RUNNER_KEY}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            {{- with $values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: runner, containerPort: 7118}
          readinessProbe:
            httpGet: {path: /readyz, port: runner}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: runner}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson $values.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- with $values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: {{ $values.diskSize }}}}
        {{- with $values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $values.diskSize }}}
{{- end }}
