# The commands of 0.7.0 and 0.8.0 for an unencrypted cluster on one host.

# OPERATIONS.md
- setup: mkdir -p /etc/kvd /var/lib/kvd
- kvadm cluster new n1=127.0.0.1:7401 n2=127.0.0.1:7402 n3=127.0.0.1:7403 -f /etc/kvd/cluster.yaml
- action: configurePlain
- action: startPlain
- kvd --check-config --config /etc/kvd/n1.yaml
- kvd --print-config --config /etc/kvd/n1.yaml
- export KVD_ENDPOINTS=127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403
- kvcli put greeting hello && kvcli get greeting
- kvadm member add n4 127.0.0.1:7404
- kvd init --join n4.join --data-dir /var/lib/kvd/n4
- starts: kvd start --data-dir /var/lib/kvd/n4 --security plain
  node: n4
- settles: kvadm is-ready n4 -q
- kvadm snapshot save plain.snap
- kvadm cluster new n1=127.0.0.1:7411 n2=127.0.0.1:7412 n3=127.0.0.1:7413 -f restored.yaml
- kvadm snapshot restore plain.snap --cluster restored.yaml --node n1 --data-dir /var/lib/kvd/restored-n1
