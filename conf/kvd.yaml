# Settings of one kvd node. The file is read once, at start; `kvd --check-config` checks it without
# starting, and `kvd --print-config` shows every value and where it came from.
#
# Each setting is also a flag (data_dir: --data-dir) and an environment variable (KVD_SERVER_DATA_DIR).
# Flags override the environment, which overrides this file. A node that was added to members with an etcd door also has
# their settings for it, in inherited.yaml in its data directory; this file overrides those.

# The node's data directory. It must be on a local disk that honours fsync, so not on NFS.
# A path; required.
data_dir: /var/lib/kvd/main

# Whether the node's traffic is encrypted. `encrypted` needs a data directory that was created from a node file
# (`kvadm cluster new --out`). `plain` needs one without keys: nothing is encrypted or authenticated, and kvd listens
# only on loopback. `auto` accepts either kind of directory.
# encrypted, plain or auto; by default encrypted.
security: auto

# The node's name. If it is set, kvd refuses the data directory of any other node.
# Text; by default the name is not checked.
# name: n1

# The UDP address for members and clients. The other members use the address that `kvadm member ls` shows,
# so set this only to listen on one particular address of the host.
# IP:PORT; by default all addresses at this node's port, or a plain node's address in the cluster.
# listen: 127.0.0.1:7400

# The largest UDP payload that the node sends or receives. kvd finds out by itself what the network carries, so set
# it only where large packets arrive but do harm, as in a tunnel that splits them.
# A size from 1200 to 60KiB; by default 60KiB.
# datagram_max: 60KiB

# How long the leader may be silent before this node calls an election, like etcd's --election-timeout. Raise it on all
# nodes if they are far apart or short of processor time. A leader whose process has died is replaced at once anyway.
# A duration from 300ms to 60s; by default 1s.
# election_timeout: 1s

# The lowest level that is logged (standard error).
# debug, info, warning or error; by default info.
# log_level: info

# The format of the log: text for people, json for programs. Under systemd each line carries its priority.
# text or json; by default text.
# log_format: text

# A file to which the node appends every step of the protocol; `kvlab trace FILE` shows it. Use it only for debugging:
# it contains keys and small values, and grows without limit, by 40 to 90 MB an hour even when the node is idle.
# Text; by default nothing is traced.
# trace: /var/lib/kvd/main/trace.jsonl

# A file to which the node appends the secrets of its connections, so that `kvadm net decode` can read captured packets.
# Anyone who gets the file can read them too, so use it only for debugging, on test data.
# Text; by default nothing is written.
# key_log: /var/lib/kvd/main/links.secrets

# A file for the key of this machine's backup. If it is missing, an encrypted node creates a principal with the role
# backup, and writes its key there. The Debian package sets this.
# Text; by default no key is made.
# backup_key: /var/lib/kvd-backup/key

# The recorder keeps the node's last minutes in memory, without values, for `kvadm trace capture`.
# recorder:
  # The most memory that it takes.
  # A size from 4MiB to 256MiB, or off; by default 16MiB.
  # memory: 16MiB

  # Whether it records a hash of each key, or the key itself (plain).
  # hashed or plain; by default hashed.
  # keys: hashed

# How much history is kept for watches and past reads. Changes beyond either limit are discarded.
# The leader's settings apply, so use the same on all nodes.
# history:
  # The age of the oldest change. Changes may stay about 1 % longer. If a member has an etcd door, they also stay
  # until one of etcd's clients compacts them, or space is short.
  # A duration from 1s to 87600h; by default 1h.
  # age: 1h

  # The number of revisions.
  # A whole number from 1 to 1000000000; by default 1000000.
  # revisions: 1000000

  # Also discard old changes that none of etcd's clients has compacted, like etcd's --auto-compaction-retention.
  # on or off; by default off.
  # auto_compact: off

# How much of its log a node always keeps for members that lag, up to either limit. Unless you lower one, it keeps more
# while that is cheaper than a snapshot of all data, and space allows. A slot is one entry of the log: a batch of writes.
# tail:
  # A whole number from 1 to 1000000000; by default 10000.
  # slots: 10000

  # A size such as 64MiB; by default 64MiB.
  # bytes: 64MiB

# How often a node writes a local snapshot: once either amount has been written since the last one. These snapshots
# repair damaged data and help lagging members; they are not backups. A large store takes them less often: only after
# half its size has been written, and one of several voters takes none of a store above 16 MiB.
# snapshot:
  # A whole number from 1 to 1000000000; by default 100000.
  # slots: 100000

  # Bytes of values. A size such as 256MiB; by default 256MiB.
  # bytes: 256MiB

# The disk.
# disk:
  # Space to keep free. Below it, a leader hands over to a member with space. If there is none, it refuses writes
  # that need space (no_space), but allows deletes.
  # Below a quarter of it, a node stores nothing more. Both recover once you free some space.
  # A size such as 512MiB; by default 256MiB. On a small disk, the default is a twentieth of the disk, and grows with the data.
  # reserve: 256MiB

  # The most that the log and the stored data may take together. An alarm starts at 70 %; at the limit, writes are refused as above.
  # A size; by default unlimited.
  # quota: 8GiB

  # How long a write may be pending before the node ends. Until then it raises an alarm, and lets another member lead.
  # A duration from 5s to 24h.
  # timeout: 5m

# Your own PEM files for TLS. Replaced files are loaded within five seconds. Without these settings the node uses tls.pem
# in its data directory, which comes from its node file or from `kvadm cert renew`.
# tls:
  # A certificate chain and its private key; set both or neither.
  # cert: /etc/kvd/node.crt
  # key: /etc/kvd/node.key

  # The authorities that may issue client certificates. Such a certificate has the rights of the principal in its common name.
  # A file; by default those in tls.pem, or none if `cert` is set.
  # ca: /etc/kvd/clients-ca.crt

  # If that file has a root and its intermediate, accept the root's clients too, as etcd does.
  # on or off; by default off.
  # trust_roots: off

  # Revoked client certificates, like etcd's --client-crl-file. A change also ends their open connections.
  # A file of up to 256 MiB in DER or PEM form; by default none.
  # crl: /etc/kvd/clients.crl

  # A client certificate must be valid for one of these, like etcd's --client-cert-allowed-hostname.
  # Host names or IP addresses, with commas between them; by default any certificate will do.
  # allowed_hosts: app1.example.com,app2.example.com

# The HTTP interface (`docs/HTTP.md`), which also serves the console and the metrics.
# http:
  # Where it listens. With `auth: off` every caller has full access, so it has to be a loopback address.
  # IP:PORT, or off; by default 127.0.0.1:7480.
  # listen: 127.0.0.1:7480

  # `token` requires `Authorization: Bearer ID.SECRET` (see `kvadm key create`). A client certificate serves too.
  # off or token; by default token if the node is encrypted, otherwise off.
  # auth: token

  # A PEM certificate chain and its private key for HTTP alone; set both or neither.
  # Files; by default HTTP is plain on loopback, and uses the node's certificate on any other address.
  # tls:
  #   cert: /etc/kvd/http.pem
  #   key: /etc/kvd/http.key

# The door for etcd's clients: gRPC and JSON on one port. It uses TLS if the node has a certificate.
# etcd:
  # Where it listens, such as 0.0.0.0:2379. Beyond loopback the node has to be encrypted and have a certificate.
  # IP:PORT, or off; by default off.
  # listen: off

  # If it listens at 0.0.0.0 or [::], serve only at these addresses. `member` is this member's host at the node's start.
  # IP addresses or member, with commas between them; by default all.
  # listen_hosts: member,127.0.0.1

  # Where clients reach it, for those that ask for the members. Set it behind NAT.
  # HOST:PORT; by default the address above, with this member's host in place of 0.0.0.0.
  # advertise: n1.example.com:2379

  # The version of etcd that it reports, for a program that demands another. It changes nothing else.
  # 3.MINOR.PATCH; by default 3.5.30.
  # version: 3.5.30

  # The compares or operations in each list of a transaction, like etcd's --max-txn-ops.
  # A number up to 1000; by default 128.
  # max_txn_ops: 128

  # A second port without TLS that serves only metrics and health, like etcd's --listen-metrics-urls.
  # IP:PORT, or off; by default off.
  # metrics_listen: off

  # Like listen_hosts, for that port.
  # IP addresses or member, with commas between them; by default all.
  # metrics_hosts: member,127.0.0.1

  # Serve without TLS, also beyond loopback. Passwords and data then cross the network in clear text; the members' links stay encrypted.
  # on or off; by default off.
  # plain_http: off

  # With `required`, even a client with a password needs a certificate, like etcd's --client-cert-auth. `unnamed` is like
  # --trusted-ca-file alone: a client needs a certificate, but its common name is not a user, here or over HTTPS.
  # optional, required or unnamed; by default optional.
  # client_cert: optional

  # Until `etcdctl auth enable`, every certificate of tls.ca may do everything at the door, as in etcd. Its common name is
  # the author of its changes. A certificate from kvadm keeps the rights of its principal.
  # on or off; by default off. It needs a client_cert other than optional.
  # trust_authority: off

  # Over JSON, the list of members needs no login, as before etcd 3.5.28. Patroni before 4.1.1 depends on that.
  # on or off; by default on.
  # open_member_list: on
