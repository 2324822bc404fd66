{{- if .Values.metrics.podMonitor.enabled }}
{{- $server := list . "server" -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "kvd.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (include "kvd.labels" $server | fromYaml) (default dict .Values.metrics.labels) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "kvd.selectorLabels" $server | nindent 6 }}
  podMetricsEndpoints:
    - port: https
      scheme: https
      interval: 30s
      tlsConfig:
        serverName: {{ include "kvd.fullname" . }}.{{ .Release.Namespace }}.svc
        ca:
          secret: { name: {{ default (include "kvd.adminSecret" .) .Values.tls.existingSecret | quote }}, key: ca.crt }
      # The rules take targets whose labels differ only in `instance` for one cluster, and a pod's address is not stable.
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
        - { action: labeldrop, regex: pod }
{{- end }}
