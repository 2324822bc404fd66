import type { Imported } from "../../../../tools/migration/import/import.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { runJob } from "../../../shared/program/job.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";

/** Per-request timeout. A busy etcd can take several seconds to return a large page. */
const TIMEOUT_MS = 30_000;

export const ETCD_LOGIN_OPTIONS = {
  cacert: { type: "string", describe: "the CA certificate for verifying etcd; or ETCDCTL_CACERT" },
  cert: { type: "string", describe: "your client certificate for etcd; or ETCDCTL_CERT" },
  key: { type: "string", describe: "the private key of that certificate; or ETCDCTL_KEY" },
  user: { type: "string", describe: "the etcd user, NAME[:PASSWORD]; or ETCDCTL_USER" },
  password: { type: "string", describe: "that user's password; or ETCDCTL_PASSWORD" },
} as const;

export const importEtcdCommand: Command = {
  usage: "import-etcd <etcd>",
  describe: "import keys and leases from a running etcd",
  details: "The kvd cluster must be empty. The data is verified after it is copied.",
  positionals: { etcd: { type: "string", describe: "etcd's endpoints, [https://]HOST[:PORT],..." } },
  options: {
    ...ETCD_LOGIN_OPTIONS,
    "dry-run": { type: "boolean", describe: "only check that the data is within kvd's limits" },
  },
  examples: [
    ["$0 import-etcd etcd1:2379 --dry-run", "count the keys, and list those that kvd cannot store"],
    ["$0 import-etcd etcd1:2379", "stop etcd's clients first; repeat the command if it is interrupted"],
    ["$0 import-etcd etcd1:2379 --cacert ca.crt --cert client.crt --key client.key", "with TLS"],
  ],
  run: timeLimited(importEtcd),
};

async function importEtcd(given: Run): Promise<Result> {
  const timeoutMs = timeoutOf(given, TIMEOUT_MS);
  const run = { ...given, args: given.args.with("timeout", `${timeoutMs}ms`) };
  const isDryRun = run.args.flag("dry-run");
  // Other commands should not pay for loading HTTP/2 and TLS.
  const { etcdAccessOf } = await import("./etcd-options.ts");
  const { EtcdSource } = await import("../../../../tools/migration/import/source.ts");
  const { importAll } = await import("../../../../tools/migration/import/import.ts");
  const access = await etcdAccessOf(run);
  const imported = await withClient(run, async (client) => {
    // Fail fast on a wrong address.
    await client.ping(undefined, { timeoutMs: timeoutOf(given) });
    return runJob(run, "rerun the command to restart the import", (job) => {
      const source = new EtcdSource(access, { timeoutMs, signal: job.signal });
      return importAll({ source, client, job }, isDryRun).finally(() => source.close());
    });
  });
  warn(
    run,
    `not copied: ${imported.leftBehind.join("; ")}\nto keep these, use kvadm snapshot restore with a snapshot of etcd`,
  );
  return resultOf(imported);
}

function resultOf({ etcdRevision, keys, bytes, leases, leftBehind, copy }: Imported): Result {
  const content = `${keys} keys (${formatBytes(bytes)}) and ${leases} leases from etcd's revision ${etcdRevision}`;
  const json = {
    dry_run: copy === undefined,
    etcd_revision: etcdRevision,
    keys,
    bytes,
    leases,
    left_behind: leftBehind,
  };
  if (copy === undefined) return { kind: "import_etcd", json, text: `would copy ${content}\n` };
  const { revision, expired, hasEtcdChanged } = copy;
  const note =
    "kvadm: etcd changed during the copy, and kvd lacks those changes; stop etcd's clients, and repeat the command\n";
  return {
    kind: "import_etcd",
    json: { ...json, expired_keys: expired, revision, etcd_changed: hasEtcdChanged },
    text: [
      `copied and verified ${content}${expired === 0 ? "" : `; ${expired} of the keys have expired since`}\n`,
      hasEtcdChanged ? { note } : `kvd continues from revision ${revision}\n`,
    ],
    status: hasEtcdChanged ? EXIT_CODES.negative : EXIT_CODES.done,
  };
}
