{{- define "kvd.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* Leaves room for the suffixes, because a CronJob's name has at most 52 characters. */}}
{{- define "kvd.fullname" -}}
{{- $name := include "kvd.name" . }}
{{- $full := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) }}
{{- default $full .Values.fullnameOverride | trunc 41 | trimSuffix "-" }}
{{- end }}

{{- define "kvd.adminSecret" -}}
{{- default (printf "%s-admin" (include "kvd.fullname" .)) .Values.adminSecret }}
{{- end }}

{{/* The domain of the members' host names. */}}
{{- define "kvd.peers" -}}
{{ include "kvd.fullname" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* All five possible members, because any one may be the only survivor, and so that scaling restarts no pod. */}}
{{- define "kvd.endpoints" -}}
{{- range until 5 }}{{ if . }},{{ end }}{{ include "kvd.fullname" $ }}-{{ . }}.{{ include "kvd.peers" $ }}{{ end }}
{{- end }}

{{/* The names under which clients reach the Service. */}}
{{- define "kvd.hosts" -}}
{{- $name := include "kvd.fullname" . }}
{{- $short := printf "%s.%s" $name .Release.Namespace }}
{{- $own := list $name $short (printf "%s.svc" $short) (printf "%s.svc.%s" $short .Values.clusterDomain) }}
{{- concat $own (default list .Values.tls.extraHosts) | join "," }}
{{- end }}

{{/* This and the next two take a list of the root context and a component. */}}
{{- define "kvd.selectorLabels" -}}
app.kubernetes.io/name: {{ include "kvd.name" (first .) | quote }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "kvd.labels" -}}
{{ include "kvd.selectorLabels" . }}
{{- with first . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{/* The start of a pod template. The caller continues its spec. */}}
{{- define "kvd.pod" -}}
{{- $values := (first .).Values -}}
metadata:
  labels:
    {{- merge (include "kvd.labels" . | fromYaml) (default dict $values.podLabels) | toYaml | nindent 4 }}
  annotations:
    {{- merge (dict "kubectl.kubernetes.io/default-container" (last .)) (default dict $values.podAnnotations) | toYaml | nindent 4 }}
spec:
  automountServiceAccountToken: false
  # A Service named kvd-server would define variables that kvd takes for its settings.
  enableServiceLinks: false
  securityContext:
    {{- toYaml $values.podSecurityContext | nindent 4 }}
  {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
  {{- with get $values $key }}
  {{ $key }}:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "kvd.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
{{- end }}

{{/* The variables of a container that mounts the admin Secret. */}}
{{- define "kvd.adminEnv" -}}
- { name: KVD_ENDPOINTS, value: {{ include "kvd.endpoints" . | quote }} }
- { name: KVD_KEY_FILE, value: /etc/kvd/admin/admin.key }
{{- end }}

{{- define "kvd.memberEnv" -}}
- name: KVD_SERVER_NAME
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
# Below the mount point, so that a retired directory can be renamed.
- { name: KVD_SERVER_DATA_DIR, value: /var/lib/kvd/main }
{{- end }}

{{/* Takes a list of the root context and a size. */}}
{{- define "kvd.claim" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ last . }} } }
{{- with (first .).Values.persistence.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}
