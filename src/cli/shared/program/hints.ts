import type { Hint, HintedError } from "../../../core/base/program-error.ts";

/** CLI-specific hints that are appended to error messages from lower layers. */
const ENDINGS: Readonly<Record<Hint, string>> = {
  pointInTime: " with --at",
  rollBack: ", and --at TIME restores its state at that time",
  anyState: "; --at TIME restores the state at that time",
  olderState: ", and --at TIME restores an older state",
  earlier: " for --at",
  last: ", or omit --at for the last one",
  generation: " with --folder, for kvadm backup restore or kvcli restore",
  backup: " with --from",
  scope: ", or use --selector or --release",
  endpoints: ": add a reachable address for it to --endpoints",
  etcdTls: ", and whether it needs --cacert, --cert and --key",
  etcdLogin: ", with --user and --password",
  wrongLogin: "; check --user and --password",
  noQuorum: "; without a quorum, kvadm snapshot save --allow-stale saves what one node has",
  oldAccess:
    "; restore from another copy, or add --no-without-revoked, and then check the users with kvadm key ls",
  identity: " with --identity",
  authority: ", or specify another CA with --ca",
  replace: ", or replace it with --force",
  format:
    ", and --format selects another format, such as json, csv, env, properties, redis, consul or etcd (or yaml, for apply)",
  base64: ": add --format consul or etcd to decode it, or --format json or jsonl to store it unchanged",
  unchanged: ", or add --format json or jsonl to store it unchanged",
  etcdDump: ": add --format etcd",
  pair: ": add --format yaml for two, or --format json for one",
  slash: ": add --format json for a path, or --format yaml for a name",
  splitList: ": add --split-lists to keep that form, or --no-split-lists for one JSON value",
  lines: "; for an export, add --format jsonl",
  header: "; if it has only keys and values, add --no-header",
  literal: ", or add --literal to store it as dotenv reads it",
  leased: "; --skip-leased imports the other keys",
  otherValue: "; --overwrite replaces it, --if-absent skips it",
  etcdConfig: " with --etcd-config",
  etcdutl: ", or specify it with --etcdutl",
  node: " with --node",
  directory: ", or specify a directory for the node with --dir",
  wait: ", or wait for that with --wait",
  loseWrites: "; --force discards them",
  looser: "\nto roll back anyway, add --force",
};

export function withHint(text: string, hint: Hint | undefined): string {
  return text + ((hint && ENDINGS[hint]) ?? "");
}

/** Appends a hint to the message, and to the message of any quoted cause. */
export function hintedMessage({ message, hint, cause }: HintedError): string {
  const whole = cause instanceof Error ? message.replace(cause.message, () => hintedMessage(cause)) : message;
  return withHint(whole, hint);
}
