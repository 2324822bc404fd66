{{- $server := list . "server" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "kvd.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvd.labels" $server | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ include "kvd.fullname" . }}-peers
  # No member is ready until a majority runs, so none may wait for another.
  podManagementPolicy: Parallel
  # Lets clients reconnect to a restarted member before the next one stops.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels:
      {{- include "kvd.selectorLabels" $server | nindent 6 }}
  template:
    {{- include "kvd.pod" $server | nindent 4 }}
      # After a disk failure kvd kills itself, which the first process of a namespace cannot do.
      shareProcessNamespace: true
      {{- include "kvd.placement" . | nindent 6 }}
      initContainers:
        # Waits until the volume holds a member. A bootstrap or a restore runs in this container, by kubectl exec.
        - name: join
          {{- include "kvd.container" . | nindent 10 }}
          command: [kvadm, member, join, --own-settings, --wait-for-key]
          env:
            {{- include "kvd.memberEnv" . | nindent 12 }}
            {{- include "kvd.adminEnv" . | nindent 12 }}
            - { name: KVD_MEMBER_ADDRESS, value: "$(KVD_SERVER_NAME).{{ include "kvd.peers" . }}" }
            - { name: KVD_MEMBER_HOSTS, value: {{ include "kvd.hosts" . | quote }} }
            - { name: KVD_ADMIN_SECRET, value: {{ include "kvd.adminSecret" . | quote }} }
            {{- if .Values.backup.enabled }}
            - { name: RCLONE_CONFIG, value: /etc/kvd/rclone/rclone.conf }
            {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/kvd }
            - { name: tmp, mountPath: /tmp }
            - { name: admin, mountPath: /etc/kvd/admin, readOnly: true }
            {{- if .Values.backup.enabled }}
            - { name: rclone, mountPath: /etc/kvd/rclone, readOnly: true }
            {{- end }}
      containers:
        - name: server
          {{- include "kvd.container" . | nindent 10 }}
          command: [kvd, start]
          {{- with .Values.extraArgs }}
          args:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            {{- include "kvd.memberEnv" . | nindent 12 }}
            - { name: KVD_SERVER_ETCD_LISTEN, value: "{{ .Values.listenHost }}:2379" }
            - { name: KVD_SERVER_HTTP_LISTEN, value: "{{ .Values.listenHost }}:7480" }
            {{- if .Values.tls.existingSecret }}
            - { name: KVD_SERVER_TLS_CERT, value: /etc/kvd/tls/tls.crt }
            - { name: KVD_SERVER_TLS_KEY, value: /etc/kvd/tls/tls.key }
            - name: KVD_SERVER_TLS_REQUIRED_HOSTS
              value: "{{ include "kvd.fullname" . }}.{{ .Release.Namespace }}.svc,$(KVD_SERVER_NAME).{{ include "kvd.peers" . }}"
            {{- if .Values.tls.trustClientCertificates }}
            - { name: KVD_SERVER_TLS_CA, value: /etc/kvd/tls/ca.crt }
            {{- end }}
            {{- end }}
          ports:
            - { name: etcd, containerPort: 2379 }
            - { name: https, containerPort: 7480 }
            - { name: peer, containerPort: 7400, protocol: UDP }
          # A large store is verified before the port opens, so allow an hour.
          startupProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 3
            timeoutSeconds: 3
          lifecycle:
            # The Service needs a moment to stop sending new connections here.
            preStop: { sleep: { seconds: 3 } }
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/kvd }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.tls.existingSecret }}
            - { name: tls, mountPath: /etc/kvd/tls, readOnly: true }
            {{- end }}
      # kvd refuses world-readable keys, so Secrets have mode 0440 (288). A member that has data starts without the optional ones.
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: admin
          secret: { secretName: {{ include "kvd.adminSecret" . | quote }}, defaultMode: 288, optional: true }
        {{- if .Values.backup.enabled }}
        - name: rclone
          secret: { secretName: {{ quote .Values.backup.existingSecret }}, defaultMode: 288, optional: true }
        {{- end }}
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        {{- include "kvd.claim" (list . .Values.persistence.size) | nindent 8 }}
