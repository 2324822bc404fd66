{{- if .Values.metrics.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "kvd.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (include "kvd.labels" (list . "server") | fromYaml) (default dict .Values.metrics.labels) | toYaml | nindent 4 }}
spec:
  groups:
    {{- (.Files.Get "files/prometheus-alerts.yaml" | fromYaml).groups | toYaml | nindent 4 }}
{{- end }}
