{{/*
Spreads the members by preference only, because a pod must always be able to return to a local volume. Zones use
anti-affinity, because the scheduler ignores all soft spread constraints on a node that lacks the label of one.
*/}}
{{- define "kvd.placement" -}}
{{- $selector := dict "matchLabels" (include "kvd.selectorLabels" (list . "server") | fromYaml) }}
{{- $affinity := default dict .Values.affinity | deepCopy }}
{{- $apart := default dict $affinity.podAntiAffinity }}
{{- $terms := default list $apart.preferredDuringSchedulingIgnoredDuringExecution }}
{{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
{{- $terms = append $terms (dict "weight" 100 "podAffinityTerm" (dict "topologyKey" . "labelSelector" $selector)) }}
{{- end }}
{{- if .Values.topologySpreadConstraints }}
{{- $_ := set $apart "preferredDuringSchedulingIgnoredDuringExecution" $terms | set $affinity "podAntiAffinity" }}
{{- end -}}
affinity:
  {{- toYaml $affinity | nindent 2 }}
{{- $constraints := .Values.topologySpreadConstraints }}
{{- if eq (toJson $constraints) (include "kvd.formerSpread" . | fromYamlArray | toJson) }}
{{- $constraints = list (dict "topologyKey" "kubernetes.io/hostname" "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway") }}
{{- end }}
{{- with $constraints }}
topologySpreadConstraints:
  {{- range . }}
  - {{ merge (deepCopy .) (dict "labelSelector" $selector) | toYaml | nindent 4 | trim }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The default of 0.10.0, which --reuse-values carries over. It stands for the current default. */}}
{{- define "kvd.formerSpread" -}}
- { topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor }
- { topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }
{{- end }}
