{{- if not (kindIs "bool" .Values.backup.enabled) }}
{{- fail "set backup.enabled=true with backup.remote, backup.existingSecret and backup.encryptTo, or backup.enabled=false to run without a backup" }}
{{- end }}
{{- if .Values.backup.enabled }}
{{- $backup := list . "backup" -}}
# Not a sidecar, because a failing backup would then take the members out of the Service.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "kvd.fullname" . }}-backup
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvd.labels" $backup | nindent 4 }}
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- include "kvd.selectorLabels" $backup | nindent 6 }}
  template:
    {{- include "kvd.pod" $backup | nindent 4 }}
      # These give each pod a new key with the backup role, so that the job itself never holds the admin key.
      initContainers:
        {{- $create := list "create" "--id=helm-backup" "--role=backup" "--if-missing" "--quiet" }}
        {{- $rotate := list "rotate" "helm-backup" "--out=/tmp/backup.key" }}
        {{- range $args := list $create $rotate }}
        - name: {{ first $args }}-key
          {{- include "kvd.container" $ | nindent 10 }}
          command: [kvadm, key]
          args: {{ toJson $args }}
          env:
            {{- include "kvd.adminEnv" $ | nindent 12 }}
            {{- if has "--quiet" $args }}
            # The first token must not reach the log, and the next container replaces it.
            - { name: KVD_DISCARD_TOKEN, value: "true" }
            {{- end }}
          resources:
            {{- toYaml $.Values.backup.resources | nindent 12 }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: admin, mountPath: /etc/kvd/admin, readOnly: true }
        {{- end }}
      containers:
        - name: backup
          {{- include "kvd.container" . | nindent 10 }}
          command: [kvadm, backup, run, --follow, --name=helm, --to=/var/lib/kvd/backup, --keep-size=60%]
          args:
            - {{ printf "--remote=%s" .Values.backup.remote | quote }}
            - {{ printf "--encrypt-to=%s" .Values.backup.encryptTo | quote }}
            {{- range .Values.backup.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - { name: KVD_ENDPOINTS, value: {{ include "kvd.endpoints" . | quote }} }
            - { name: KVD_KEY_FILE, value: /tmp/backup.key }
            - { name: RCLONE_CONFIG, value: /etc/kvd/rclone/rclone.conf }
          resources:
            {{- toYaml .Values.backup.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/kvd }
            - { name: tmp, mountPath: /tmp }
            - { name: rclone, mountPath: /etc/kvd/rclone, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: admin
          secret:
            secretName: {{ include "kvd.adminSecret" . | quote }}
            defaultMode: 288
            items: [{ key: admin.key, path: admin.key }]
        - name: rclone
          secret: { secretName: {{ quote .Values.backup.existingSecret }}, defaultMode: 288 }
        - name: data
          ephemeral:
            volumeClaimTemplate:
              spec:
                {{- include "kvd.claim" (list . .Values.backup.size) | nindent 16 }}
{{- end }}
