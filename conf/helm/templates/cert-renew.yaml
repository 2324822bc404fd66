{{- if not .Values.tls.existingSecret }}
{{- /* An upgrade from 0.10.0 with --reuse-values lacks this value. */}}
{{- $defaults := dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dict "memory" "256Mi") }}
{{- $resources := default $defaults .Values.tls.renewalResources }}
{{- $renew := list . "cert-renew" -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "kvd.fullname" . }}-cert-renew
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvd.labels" $renew | nindent 4 }}
spec:
  schedule: {{ quote .Values.tls.renewalSchedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 600
      template:
        {{- include "kvd.pod" $renew | nindent 8 }}
          restartPolicy: Never
          containers:
            {{- $hosts := printf "--host=%s" (include "kvd.hosts" .) }}
            {{- range $name, $args := dict "cert-renew" (list "--if-expiring=90d") "hosts" (list "--if-missing" $hosts) }}
            - name: {{ $name }}
              {{- include "kvd.container" $ | nindent 14 }}
              command: [kvadm, cert, renew, --timeout=30s]
              args: {{ toJson $args }}
              env:
                {{- include "kvd.adminEnv" $ | nindent 16 }}
              resources:
                {{- toYaml $resources | nindent 16 }}
              volumeMounts:
                - { name: admin, mountPath: /etc/kvd/admin, readOnly: true }
            {{- end }}
          volumes:
            - name: admin
              secret: { secretName: {{ include "kvd.adminSecret" . | quote }}, defaultMode: 288 }
{{- end }}
