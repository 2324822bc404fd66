# Settings of one kvd node. The file is read once, at start; `kvd --check-config` checks it without
# starting, `kvd --print-config` shows every value and where it came from.
#
# Each setting is also a flag (data_dir: --data-dir) and an environment variable (KVD_SERVER_DATA_DIR).
# Flags override the environment, which overrides this file.

# The directory that `kvd init` made for this node. A local disk whose fsync can be trusted: not NFS.
# A path; required.
data_dir: /var/lib/kvd/main

# How this node's datagrams are protected. `encrypted` needs a data directory with keys, created from a file of
# `kvadm cluster new --out`. `plain` needs one without keys: nothing is encrypted or authenticated, and kvd listens
# only on loopback. `auto` follows the directory.
# encrypted, plain or auto; by default encrypted.
security: auto

# The name of this node in its cluster, as a guard: kvd refuses a data directory of another node.
# Text; by default any directory is taken.
# name: n1

# The UDP address for members and clients. The other members look for this node where the cluster has it
# (kvadm member ls), so change it only to bind another address of the same host.
# IP:PORT; by default all addresses at this node's port, or a plain node's address in the cluster.
# listen: 127.0.0.1:7400

# The longest UDP payload on this node's links, in both directions. kvd finds the size of each path by itself, so set
# it only where large packets arrive but do harm, as in a tunnel that splits them.
# A size from 1200 to 60KiB; by default 60KiB.
# datagram_max: 60KiB

# The lowest level that is logged (standard error).
# debug, info, warning or error; by default info.
# log_level: info

# What a line looks like: text for people, json for programs. Under systemd each line carries its priority.
# text or json; by default text.
# log_format: text

# A file to which every step of the protocol is appended, one JSON object a line: `kvlab trace FILE` shows it.
# It grows without limit, by a few hundred bytes per message, so enable it only for debugging.
# Text; by default nothing is traced.
# trace: /var/lib/kvd/main/trace.jsonl

# A file to which the secrets of encrypted links are appended, so that `kvadm net decode` can read captured packets. So can
# anyone who gets the file: use it only for debugging, on test data.
# Text; by default nothing is written.
# key_log: /var/lib/kvd/main/links.secrets

# The recorder keeps the node's last minutes in memory, without values, for `kvadm trace capture`.
# recorder:
  # The most memory that it takes.
  # A size from 4MiB to 256MiB, or off; by default 16MiB.
  # memory: 16MiB

  # How it names keys.
  # hashed or plain; by default hashed.
  # keys: hashed

# How much history is kept for watches and past reads. Changes beyond either limit are discarded.
# The leader's settings apply, so use the same on all nodes.
# history:
  # In cluster time. Changes are discarded up to about 1 % later.
  # A duration from 1s to 87600h; by default 1h.
  # age: 1h

  # The number of revisions.
  # A whole number from 1 to 1000000000; by default 1000000.
  # revisions: 1000000

# How much log a node keeps for lagging members, up to either limit. Slots that every member has are dropped
# immediately. A member that lags further gets a snapshot.
# tail:
  # A whole number from 1 to 1000000000; by default 10000.
  # slots: 10000

  # A size such as 64MiB; by default 64MiB.
  # bytes: 64MiB

# How much is written between local snapshots, up to either limit. A large state also waits until half its
# size has been written. Unless the log reaches back to the last snapshot, as that of a lone node does,
# the next one waits a second for each MiB that it may need: the state and history, with recent values twice.
# snapshot:
  # A whole number from 1 to 1000000000; by default 100000.
  # slots: 100000

  # Bytes of values. A size such as 256MiB; by default 256MiB.
  # bytes: 256MiB

# Disk space.
# disk:
  # Space to keep free. Below it, the leader refuses writes that need space (no_space), but allows deletes.
  # Below a quarter of it, a node accepts nothing. Both recover once space is freed.
  # A size such as 512MiB; by default 256MiB. A small disk keeps a twentieth, and more as the keys grow.
  # reserve: 256MiB

  # The limit for log plus state. An alarm starts at 70 %; at the limit, writes are refused as above.
  # A size; by default unlimited.
  # quota: 8GiB

# The HTTP interface: keys and values for curl and for every language. `docs/HTTP.md` describes it.
# http:
  # Where it listens. With `auth: off` every caller has full access, so it has to be a loopback address.
  # IP:PORT, or off; by default 127.0.0.1:7480.
  # listen: 127.0.0.1:7480

  # `token` requires `Authorization: Bearer ID.SECRET` (see `kvadm key create`), and TLS from other machines.
  # off or token; by default token if the node has keys, otherwise off.
  # auth: token

  # A PEM certificate chain and its private key; set both or neither. Replaced files are loaded
  # within 30 seconds. Files; by default plain HTTP.
  # tls:
  #   cert: /etc/kvd/http.pem
  #   key: /etc/kvd/http.key
