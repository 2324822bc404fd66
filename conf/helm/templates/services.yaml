{{- $server := list . "server" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kvd.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvd.labels" $server | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "kvd.selectorLabels" $server | nindent 4 }}
  ports:
    - { name: etcd, port: 2379, targetPort: etcd }
    - { name: https, port: 7480, targetPort: https }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kvd.fullname" . }}-peers
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvd.labels" $server | nindent 4 }}
spec:
  clusterIP: None
  # Members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "kvd.selectorLabels" $server | nindent 4 }}
  ports:
    - { name: peer, port: 7400, targetPort: peer, protocol: UDP }
