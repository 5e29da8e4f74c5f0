{{- if .Values.ingress.enabled }}
{{- $url := urlParse .Values.baseUrl }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "mcphub.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "mcphub.labels" . | nindent 4 }}
  {{- with .Values.ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - hosts: [{{ quote $url.hostname }}]
      secretName: {{ quote . }}
  {{- end }}
  rules:
    - host: {{ quote $url.hostname }}
      http:
        paths:
          {{- /* Container clients expect /v2 at the root of the host, also if the hub has a prefix. */}}
          {{- $prefix := trimSuffix "/" $url.path }}
          {{- range ternary (list "/") (list $prefix "/v2") (empty $prefix) }}
          - path: {{ quote . }}
            pathType: Prefix
            backend:
              service:
                name: {{ include "mcphub.name" $ }}
                port: {name: http}
          {{- end }}
{{- end }}
