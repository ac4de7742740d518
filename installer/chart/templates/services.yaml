# Clients reach the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  {{- include "gatehouse.exposure" .Values.service | nindent 2 }}
  selector: {{- include "gatehouse.labels" . | nindent 4 }}
  ports:
    - {name: https, port: 8443}
    {{- range $name, $address := pick .Values.settings "capture" "console" }}
    {{- if not (and (eq $name "capture") $.Values.captureService.type) }}
    - {name: {{ $name }}, port: {{ splitList ":" $address | last }}}
    {{- end }}
    {{- end }}
{{- if .Values.captureService.type }}
---
# Customers reach nothing but the capture page.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-capture
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.captureService.annotations | nindent 4 }}
spec:
  {{- include "gatehouse.exposure" .Values.captureService | nindent 2 }}
  selector: {{- include "gatehouse.labels" . | nindent 4 }}
  ports:
    {{- $address := required "captureService needs settings.capture, such as 0.0.0.0:8445" .Values.settings.capture }}
    - {name: capture, port: {{ splitList ":" $address | last }}}
{{- end }}
---
# The nodes must find each other in order to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "gatehouse.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "gatehouse.labels" . | nindent 4 }}
  ports:
    - {name: peer, port: 8444}
