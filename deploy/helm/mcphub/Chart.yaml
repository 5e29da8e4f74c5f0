apiVersion: v2
name: mcphub
description: A registry for MCP servers, with search and security scans
type: application
kubeVersion: ">=1.27.0-0"

# A release sets both versions when it packages the chart.
version: 0.0.0
appVersion: dev
