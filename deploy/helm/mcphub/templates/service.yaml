apiVersion: v1
kind: Service
metadata:
  name: {{ include "mcphub.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mcphub.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "mcphub.selector" . | nindent 4 }}
    app.kubernetes.io/component: web
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http}
