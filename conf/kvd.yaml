# Configuration of one kvd node. The file is read once, at startup. `kvd --check-config` validates it,
# and `kvd --print-config` shows every value and its source.
#
# Each setting is also a flag (data_dir: --data-dir) and an environment variable (KVD_SERVER_DATA_DIR).
# Flags override the environment, which overrides this file. A node added to a cluster that serves the etcd API
# inherits those settings, in inherited.yaml in its data directory. This file overrides them.

# The node's data directory. It must be on a local disk that honors fsync; NFS is not supported.
# A path. Required.
data_dir: /var/lib/kvd/main

# Whether the node's traffic is encrypted. `encrypted` requires a data directory created from a node file
# (`kvadm cluster new --out`). `plain` requires one without keys: traffic is neither encrypted nor authenticated,
# and kvd listens only on loopback. `auto` accepts either kind of directory. Unless this is `plain`, the package's
# first start creates an encrypted node.
# `encrypted`, `plain` or `auto`. Default: encrypted.
security: auto

# The node's name. If set, kvd refuses to open another node's data directory.
# A string. Default: not checked.
# name: n1

# The UDP address for peer and client traffic. Peers connect to the address shown by `kvadm member ls`, so set
# this only to bind to a specific address of the host.
# IP:PORT. Default: the node's port on all addresses, or its member address if it is unencrypted.
# listen: 127.0.0.1:7400

# The maximum UDP payload that the node sends or receives. kvd discovers the path MTU automatically, so set this
# only if large packets are delivered but cause problems, as in a tunnel that fragments them.
# A size from 1200 to 60KiB. Default: 60KiB.
# datagram_max: 60KiB

# How long the node waits without hearing from the leader before it starts an election, like etcd's
# --election-timeout. Increase it on all nodes if they are far apart or short of CPU. A leader whose process has
# died is replaced immediately, regardless of this setting.
# A duration from 300ms to 60s. Default: 1s.
# election_timeout: 1s

# The minimum level of the messages logged to standard error.
# debug, info, warning or error. Default: info.
# log_level: info

# The log format. Under systemd, each line includes its priority.
# text or json. Default: text.
# log_format: text

# A file to which the node appends every protocol step. View it with `kvlab trace FILE`. Use it only for
# debugging: it contains keys and small values, and grows without limit, by 40 to 90 MB per hour even on an idle
# node.
# A path. Default: off.
# trace: /var/lib/kvd/main/trace.jsonl

# A file to which the node appends its connection secrets, so that `kvadm net decode` can decrypt captured
# packets. Anyone with the file can decrypt them too, so use it only for debugging with test data.
# A path. Default: off.
# key_log: /var/lib/kvd/main/links.secrets

# The access key file for this machine's backup. If the file is missing, an encrypted node creates a principal
# with the backup role and writes its key there. The Debian package sets this.
# A path. Default: no key is created.
# backup_key: /var/lib/kvd-backup/key

# The recorder keeps the last few minutes of node activity in memory, without values, for `kvadm trace capture`.
# recorder:
  # The recorder's memory limit.
  # A size from 4MiB to 256MiB, or off. Default: 16MiB.
  # memory: 16MiB

  # Whether to record a hash of each key or the key itself.
  # `hashed` or `plain`. Default: hashed.
  # keys: hashed

# History retention for watches and historical reads. Changes beyond either limit are discarded. The leader's
# settings apply, so use the same values on all nodes.
# history:
  # How long changes are retained; they may be kept about 1% longer. If any member serves the etcd API, they are
  # also kept until an etcd client compacts them or space runs low.
  # A duration from 1s to 87600h. Default: 1h.
  # age: 1h

  # The number of revisions to retain.
  # An integer from 1 to 1000000000. Default: 1000000.
  # revisions: 1000000

  # Discard old changes even if no etcd client has compacted them, like etcd's --auto-compaction-retention.
  # on or off. Default: off.
  # auto_compact: off

# How much log a node always retains for lagging members, up to either limit. Unless you lower a limit, the node
# retains more as long as space allows and the log is cheaper to send than a full snapshot.
# tail:
  # The number of slots to retain. A slot is one log entry, which holds a batch of writes.
  # An integer from 1 to 1000000000. Default: 10000.
  # slots: 10000

  # The amount of log to retain.
  # A size. Default: 64MiB.
  # bytes: 64MiB

# A node takes a local snapshot when either threshold is reached. Local snapshots are used to repair corrupted
# data and to catch up lagging members; they are not backups. A large store waits until half its size has been
# written. In a cluster with several voters, a voter takes no periodic snapshots of a store larger than 16 MiB.
# snapshot:
  # The number of slots written between snapshots.
  # An integer from 1 to 1000000000. Default: 100000.
  # slots: 100000

  # The total size of the values written between snapshots.
  # A size. Default: 256MiB.
  # bytes: 256MiB

# Disk space limits and the write timeout.
# disk:
  # The disk space to keep free. Below this, a leader transfers leadership to a member that has space. If there is
  # none, it rejects writes that need space (no_space) but allows deletes that fit. Below a quarter of the reserve,
  # a node stops storing data. Both conditions clear once you free space. A value that is too small for the
  # node's own flushes grows with the data, up to 128MiB (256MiB with shards).
  # A size. Default: 256MiB; on a small disk, 5% of the disk, growing with the data.
  # reserve: 256MiB

  # The maximum combined size of the log and the stored data. An alarm is raised at 70%. At the limit, writes are
  # rejected as for disk.reserve.
  # A size. Default: unlimited.
  # quota: 8GiB

  # How long a disk write may stall before the node exits. Until then, it raises an alarm and gives up leadership.
  # A duration from 5s to 24h. Default: 5m.
  # timeout: 5m

# Your own PEM files for TLS. Changed files are reloaded within five seconds. Without these settings, the node
# uses tls.pem in its data directory, which comes from its node file or from `kvadm cert renew`.
# tls:
  # The node's certificate chain. Requires tls.key.
  # A path. Default: the certificate in tls.pem.
  # cert: /etc/kvd/node.crt

  # The private key for tls.cert.
  # A path. Default: the key in tls.pem.
  # key: /etc/kvd/node.key

  # The CAs trusted to issue client certificates. A client has the permissions of the principal in its certificate's
  # common name.
  # A path. Default: the CAs in tls.pem, or none if tls.cert is set.
  # ca: /etc/kvd/clients-ca.crt

  # If tls.ca contains a root CA and its intermediate, also accept client certificates issued by the root, as etcd
  # does.
  # on or off. Default: off.
  # trust_roots: off

  # The revocation list for client certificates, like etcd's --client-crl-file. Revoking a certificate also closes
  # its open connections.
  # A DER or PEM file of up to 256 MiB. Default: none.
  # crl: /etc/kvd/clients.crl

  # Accept only client certificates that are valid for one of these hosts, like etcd's
  # --client-cert-allowed-hostname.
  # Comma-separated host names or IP addresses. Default: any host.
  # allowed_hosts: app1.example.com,app2.example.com

  # The hosts that clients use to reach this node. An HTTPS or etcd listener whose certificate lacks one of them
  # stays open, but is not ready, which stops a rolling restart.
  # Comma-separated host names or IP addresses. Default: none.
  # required_hosts: kvd.example.com,10.0.0.1

# The HTTP API, which also serves the console and the metrics.
# http:
  # The address of the HTTP listener. With `auth: off` every client has full access, so it must be a loopback
  # address.
  # IP:PORT, or off. Default: 127.0.0.1:7480.
  # listen: 127.0.0.1:7480

  # How HTTP clients authenticate. `token` requires `Authorization: Bearer ID.SECRET` (see `kvadm key create`) or a
  # client certificate.
  # off or token. Default: token on an encrypted node, otherwise off.
  # auth: token

  # A separate certificate for HTTP. Without it, HTTP is unencrypted on loopback and uses the node's certificate on
  # any other address.
  # tls:
  #   The PEM certificate chain. Requires http.tls.key.
  #   A path. Default: none.
  #   cert: /etc/kvd/http.pem

  #   The private key for http.tls.cert.
  #   A path. Default: none.
  #   key: /etc/kvd/http.key

# The etcd API, which serves gRPC and JSON on one port. It uses TLS if the node has a certificate.
# etcd:
  # The address of the etcd listener, such as 0.0.0.0:2379. A non-loopback address requires an encrypted node with a
  # certificate.
  # IP:PORT, or off. Default: off.
  # listen: off

  # When listening on 0.0.0.0 or [::], serve only on these addresses. `member` stands for this member's host at
  # startup.
  # Comma-separated IP addresses or `member`. Default: all addresses.
  # listen_hosts: member,127.0.0.1

  # The address advertised to clients in the member list. Set it if the node is behind NAT.
  # HOST:PORT. Default: etcd.listen, with this member's host in place of 0.0.0.0.
  # advertise: n1.example.com:2379

  # The etcd version to report, for clients that require a specific one. It has no other effect.
  # 3.MINOR.PATCH. Default: 3.5.30.
  # version: 3.5.30

  # The maximum number of comparisons or operations in each list of a transaction, like etcd's --max-txn-ops.
  # An integer from 1 to 1000. Default: 128.
  # max_txn_ops: 128

  # An additional listener without TLS that serves only metrics and health checks, like etcd's
  # --listen-metrics-urls.
  # IP:PORT, or off. Default: off.
  # metrics_listen: off

  # Like etcd.listen_hosts, for the metrics listener.
  # Comma-separated IP addresses or `member`. Default: all addresses.
  # metrics_hosts: member,127.0.0.1

  # Serve without TLS, even on non-loopback addresses. Passwords and data then cross the network in clear text. Peer
  # traffic stays encrypted.
  # on or off. Default: off.
  # plain_http: off

  # With `required`, every client needs a certificate, even if it has a password, like etcd's --client-cert-auth.
  # `unnamed` is like --trusted-ca-file alone: clients need a certificate, but its common name does not identify a
  # user, here or over HTTPS.
  # optional, required or unnamed. Default: optional.
  # client_cert: optional

  # Until `etcdctl auth enable`, give every certificate issued by tls.ca full access to the etcd API, as etcd does.
  # Its common name is recorded as the author of its changes. Certificates issued by kvadm keep their principal's
  # permissions. Requires etcd.client_cert to be `required` or `unnamed`.
  # on or off. Default: off.
  # trust_authority: off

  # Allow unauthenticated member list requests over JSON, as etcd did before 3.5.28. Patroni versions before 4.1.1
  # depend on this.
  # on or off. Default: off.
  # open_member_list: off

  # Let `etcdctl auth enable` succeed on an unencrypted node, or with `http.auth: off`. It then protects only the etcd
  # API, and local users keep full access through the other ports. This is meant for testing etcd clients.
  # on or off. Default: off.
  # partial_auth: off
