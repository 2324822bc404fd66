apiVersion: v2
name: kvd
description: A replicated, strongly consistent key-value store that serves the etcd API
type: application
version: 0.14.0
appVersion: 0.14.0
# For the preStop hook's sleep action.
kubeVersion: ">=1.30.0-0"
keywords: [etcd, key-value, paxos]
