{{/* The labels that select the nodes. They have no version, because Kubernetes cannot change a selector or a claim's template. */}}
{{- define "gatehouse.labels" -}}
app.kubernetes.io/name: gatehouse
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The configuration file of all three nodes. */}}
{{- define "gatehouse.config" -}}
{{- $name := .Release.Name }}
{{- $domain := printf "%s.svc" .Release.Namespace }}
{{- $peers := list }}
{{- range until 3 }}
  {{- $peers = append $peers (printf "%s-%d.%s-peers.%s:8444" $name . $name $domain) }}
{{- end }}
{{- $config := dict
  "data" "/var/lib/gatehouse/data"
  "seal-file" "/var/lib/gatehouse-key/key"
  "listen" "0.0.0.0:8443"
  "peers" $peers
  "peers-secret" "/etc/gatehouse-secret/secret"
  "group-access" true }}
{{- range concat (keys $config | sortAlpha) (list "peer" "peer-listen" "node-name") }}
  {{- if hasKey $.Values.settings . }}
    {{- fail (printf "the chart decides the setting %s; remove it from settings" .) }}
  {{- end }}
{{- end }}

{{- with .Values.gpu.count }}
  {{- $devices := list }}
  {{- range until (int .) }}
    {{- $devices = append $devices (printf "cuda:%d" .) }}
  {{- end }}
  {{- $_ := set $config "device" (join "," $devices) }}
  {{- $_ := set $config "runtime" "/opt/gatehouse-cuda/gatehouse-cuda.pack" }}
{{- end }}

{{- $config = mergeOverwrite $config .Values.settings }}
{{- $own := list (printf "%s.%s" $name $domain) (printf "*.%s-peers.%s" $name $domain) }}
{{- $_ := set $config "name" (concat (.Values.settings.name | default list) $own) }}
{{- toYaml $config }}
{{- end }}

{{/* The configuration files: that of all nodes, and with zones one for each pod, which is named after it. */}}
{{- define "gatehouse.files" -}}
{{- $config := include "gatehouse.config" . -}}
gatehouse.yaml: | {{- $config | nindent 2 }}
{{- if and .Values.zones (or (ne (len .Values.zones) 3) (hasKey .Values.settings "zone")) }}
  {{- fail "give zones three names, one for each pod, and remove settings.zone" }}
{{- end }}
{{- range $pod, $zone := .Values.zones }}
{{ $.Release.Name }}-{{ $pod }}.yaml: | {{- $config | nindent 2 }}
  zone: {{ quote $zone }}
{{- end }}
{{- end }}

{{/* How a service is reached from outside. Kubernetes refuses these fields for the types that do not use them. */}}
{{- define "gatehouse.exposure" -}}
type: {{ .type }}
{{- if ne .type "ClusterIP" }}
externalTrafficPolicy: {{ .externalTrafficPolicy }}
{{- end }}
{{- if .loadBalancerSourceRanges }}
{{- if ne .type "LoadBalancer" }}
  {{- fail "loadBalancerSourceRanges restricts only a service of the type LoadBalancer" }}
{{- end }}
loadBalancerSourceRanges: {{ toJson .loadBalancerSourceRanges }}
{{- end }}
{{- end }}

{{/* What the pods of the nodes and of an offline command have in common. */}}
{{- define "gatehouse.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  # Otherwise every start would visit every picture.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
  {{- range $key, $value := .Values.podSecurityContext }}
  {{- if not (kindIs "invalid" $value) }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
{{- with .Values.gpu.runtimeClassName }}
runtimeClassName: {{ quote . }}
{{- end }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/* The container of both. It ends with the list of mounts, which the caller may continue. */}}
{{- define "gatehouse.container" -}}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- with .Values.gpu.count }}
  {{- $resources = merge $resources (dict "limits" (dict "nvidia.com/gpu" .)) }}
{{- end -}}
name: gatehouse
image: {{ required "set image to the release's image in your registry" .Values.image | quote }}
resources: {{- toYaml $resources | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities:
    drop: [ALL]
volumeMounts:
  - {name: data, mountPath: /var/lib/gatehouse}
  - {name: key, mountPath: /var/lib/gatehouse-key}
  - {name: config, mountPath: /etc/gatehouse, readOnly: true}
  - {name: secret, mountPath: /etc/gatehouse-secret, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.gpu.count }}
  - {name: cuda, mountPath: /opt/gatehouse-cuda, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The volumes of both, except a node's own two. */}}
{{- define "gatehouse.volumes" -}}
- name: config
  configMap:
    name: {{ .Release.Name }}
- name: secret
  secret:
    secretName: {{ required "set peersSecret to the name of a Secret with the key \"secret\"" .Values.peersSecret | quote }}
    defaultMode: 288 # 0440
- name: tmp
  emptyDir: {}
{{- if .Values.gpu.count }}
{{- if not .Values.gpu.pack }}
  {{- fail "set gpu.pack to the volume that holds gatehouse-cuda.pack" }}
{{- end }}
- name: cuda
  {{- toYaml .Values.gpu.pack | nindent 2 }}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
