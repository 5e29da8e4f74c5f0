{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- $runner := include "mcphub.runner" . }}
{{- $hubs := list "web" "worker" }}
{{- range $role := list "web" "worker" "migrate" $runner | compact }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "mcphub.name" $ }}-{{ $role }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "mcphub.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "mcphub.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
  policyTypes: [Ingress{{ if $policy.restrictEgress }}, Egress{{ end }}]
  {{- if eq $role "runner" }}
  ingress:
    - ports: [{port: 7118}]
      from:
        {{- include "mcphub.peer" (dict "root" $ "roles" $hubs) | nindent 8 }}
  {{- else if has $role $hubs }}
  ingress:
    - ports: [{port: 9090}]
      {{- with $policy.metricsFrom }}
      from: {{ toJson . }}
      {{- end }}
    {{- if eq $role "web" }}
    - ports: [{port: 8080}]
      {{- with $policy.webFrom }}
      from:
        {{- toYaml . | nindent 8 }}
        {{- if $runner }}
        {{- include "mcphub.peer" (dict "root" $ "roles" (list "runner")) | nindent 8 }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- if $policy.restrictEgress }}
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16]}
        - ipBlock: {cidr: "2000::/3"}
    {{- if eq $role "runner" }}
    - ports: [{port: 8080}]
      to:
        {{- include "mcphub.peer" (dict "root" $ "roles" (list "web")) | nindent 8 }}
    {{- else if and $runner (has $role $hubs) }}
    - ports: [{port: 7118}]
      to:
        {{- include "mcphub.peer" (dict "root" $ "roles" (list "runner")) | nindent 8 }}
    {{- end }}
    {{- with ternary $policy.runnerEgress $policy.egress (eq $role "runner") }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
