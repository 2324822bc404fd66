import t from "tap";
import { type SourceFile, sourceFiles } from "../framework/source-files.ts";
import { lineAt, visibleText } from "./source-text.ts";

const ENGINES = [...sourceFiles("src/tools", [".ts"]), ...sourceFiles("src/system", [".ts"])];

/** A word of another program's command line, or a flag in a command that a text offers whole. Both are data. */
const DATA =
  /["`]--[a-z-]+["=]|\b(?:kvadm|kvcli|etcdctl|kubeadm|redis-cli|systemctl) [^;:,`"\n]*|\bkvd --[a-z-]+/g;
const FLAG = /(?<![\w-])--(?!this\.)[a-z][a-z-]+/g;

/** The flags that a file of src/tools names all the same, and why. */
const EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  // The library and the programs share this error, and it ends up inside a timeout's message.
  "src/system/io/web-socket.ts": ["--ca-file"],
  // These are flags of etcd and its tools.
  "import/document-entries.ts": ["--keys-only"],
  "migration/snapshot/etcd-access.ts": ["--client-crl-file"],
  "migration/deployment/verdicts.ts": [
    "--trusted-ca-file",
    "--cert-file",
    "--key-file",
    "--auto-compaction-retention",
  ],
  // These are parts of a command that the engine runs or offers.
  "migration/deployment/services.ts": ["--follow", "--every", "--keep", "--keep-size"],
  "backup/snapshot/joined-snapshot.ts": ["--size"],
  // A backup stores these texts in its records.
  "backup/run/copy-reason.ts": ["--encrypt-to", "--full-every"],
  // Remedies are the product of the doctor.
  "monitor/findings.ts": ["--timeout", "--endpoints", "--group"],
  "monitor/backup-findings.ts": ["--follow", "--every", "--keep", "--keep-size", "--encrypt-to"],
  "monitor/cluster-findings.ts": ["--at"],
  "monitor/cluster-probe.ts": ["--endpoints", "--key-file"],
  // A hint can only end a message, and these flags stand in the middle of one. The last two are etcd's.
  "backup/format/encryption.ts": ["--identity"],
  "migration/deployment/to-etcd.ts": ["--etcd-config", "--wal-dir", "--quota-backend-bytes"],
};

function flagsIn({ text }: SourceFile): readonly { readonly flag: string; readonly line: number }[] {
  const prose = visibleText(text, "code-and-strings").replace(DATA, "");
  return [...prose.matchAll(FLAG)].map(({ 0: flag, index }) => ({ flag, line: lineAt(prose, index) }));
}

t.test("code in src/tools gives hints, and leaves flag names to the CLI", async (t) => {
  const named = ENGINES.filter(({ text }) => text.includes("--")).flatMap((file) =>
    flagsIn(file).map((found) => ({ ...found, path: file.path.replace("src/tools/", "") })),
  );
  t.strictSame(
    named.filter(({ path, flag }) => !EXCEPTIONS[path]?.includes(flag)),
    [],
  );
  const unused = Object.entries(EXCEPTIONS).flatMap(([path, flags]) =>
    flags.filter((flag) => !named.some((one) => one.path === path && one.flag === flag)),
  );
  t.strictSame(unused, [], "every exception is needed");
});

t.test("the scan tells advice from commands and comments", async (t) => {
  const count = (text: string): number => flagsIn({ path: "", text }).length;
  t.equal(count('fail("it exists; add --force");'), 1);
  t.equal(count('fail("--force replaces it");'), 1);
  t.equal(count('fail("see kvadm status; or add --force");'), 1);
  t.equal(count('fail("run kvadm failover --force");'), 0);
  t.equal(count('run("git", ["status", "--porcelain"]); // or add --force'), 0);
});
