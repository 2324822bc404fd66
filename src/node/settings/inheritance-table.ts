import type { SETTING_KEYS } from "./config.ts";

/**
 * How a new member inherits each setting. The type requires an entry for every setting. `copied`: the same value, which
 * `sharedSettings` must report in the setting's syntax. `adapted`: `kvadm member add` derives the new member's address
 * or file from the others'. `own`: not inherited.
 */
const INHERITANCE: Readonly<Record<(typeof SETTING_KEYS)[number], "copied" | "adapted" | "own">> = {
  name: "own",
  data_dir: "own",
  listen: "own",
  datagram_max: "own",
  election_timeout: "copied",
  security: "own",
  log_level: "own",
  log_format: "own",
  trace: "own",
  key_log: "own",
  backup_key: "own",
  "recorder.memory": "own",
  "recorder.keys": "own",
  "history.age": "copied",
  "history.revisions": "copied",
  "history.auto_compact": "copied",
  "tail.slots": "own",
  "tail.bytes": "own",
  "snapshot.slots": "own",
  "snapshot.bytes": "own",
  "disk.reserve": "own",
  "disk.quota": "copied",
  "disk.timeout": "own",
  "tls.cert": "adapted",
  "tls.key": "adapted",
  "tls.ca": "adapted",
  "tls.trust_roots": "copied",
  "tls.crl": "adapted",
  "tls.allowed_hosts": "copied",
  "tls.required_hosts": "own",
  "http.listen": "own",
  "http.auth": "own",
  "http.tls.cert": "own",
  "http.tls.key": "own",
  "etcd.listen": "adapted",
  "etcd.listen_hosts": "own",
  "etcd.advertise": "own",
  "etcd.version": "copied",
  "etcd.max_txn_ops": "copied",
  "etcd.metrics_listen": "adapted",
  "etcd.metrics_hosts": "own",
  "etcd.plain_http": "copied",
  "etcd.client_cert": "copied",
  "etcd.trust_authority": "copied",
  "etcd.open_member_list": "copied",
  "etcd.partial_auth": "own",
};

export const COPIED_SETTINGS: ReadonlySet<string> = new Set(
  Object.entries(INHERITANCE).flatMap(([name, how]) => (how === "copied" ? name : [])),
);
