import { readFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { parse } from "yaml";
import { unreachable } from "../../src/core/base/assert.ts";
import { ALARM_KINDS } from "../../src/core/wire/alarm.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { Host } from "../framework/machines/host.ts";
import { distinct, type Statement, statementsOf } from "../framework/machines/statements.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { until } from "../framework/until.ts";
import { rowOf, rows, treatmentOf } from "./treatments.ts";

const textOf = (path: string): string => readFileSync(join(REPOSITORY, path), "utf8");
/** Each page continues with the cluster of the previous one. test/e2e/recovery.test.ts covers undo and backups. */
const PAGES = [
  "docs/guides/install.md",
  "docs/guides/set-up-cluster.md",
  "docs/guides/automate.md",
  "docs/guides/operate.md",
  "docs/guides/upgrade.md",
  "docs/guides/members.md",
  "docs/guides/users.md",
  "docs/guides/tls.md",
  "docs/guides/monitor.md",
  "docs/concepts/disk-space.md",
  "docs/guides/leadership.md",
  "docs/guides/restore.md",
  "docs/guides/troubleshoot.md",
  "docs/guides/repair-node.md",
  "docs/reference/alarms.md",
  "docs/guides/respond-to-alerts.md",
  "docs/guides/lost-quorum.md",
];
/** test/e2e/incident.test.ts runs this section, after causing an incident. */
const INCIDENT = /^## Capture an incident\n.*?(?=^## )/ms;

type Placed = Statement & { readonly place: string };

/** Empties every line, so that the lines after it keep their numbers. */
const blank = (text: string): string => text.replace(/.+/g, "");
const placed = (path: string): readonly Placed[] =>
  statementsOf(textOf(path).replace(INCIDENT, blank)).map((statement) => ({
    ...statement,
    place: `${path}:${statement.line}`,
  }));

const ENCRYPTED = distinct(PAGES.flatMap(placed));
const PLAIN = distinct(placed("docs/guides/local-cluster.md"));
const STATEMENTS = [...ENCRYPTED, ...PLAIN];

const MISSING = "it has no row in test/runbook/treatments.ts, and might harm this machine";

/** Does with a command what its treatment says; true: it came out as the document has it. */
async function follow(t: Test, host: Host, { place, text }: Placed): Promise<boolean> {
  const treatment = treatmentOf(text);
  switch (treatment?.kind) {
    case undefined:
      return t.fail(`${place}: ${text}: ${MISSING}`);
    case "runs": {
      await treatment.before?.(host);
      const { status, stdout, stderr } = await host.run(text);
      const isExpected = (treatment.statuses ?? [0]).includes(status ?? -1);
      const isShown = treatment.shows?.test(stdout + stderr) ?? true;
      const went = t.ok(isExpected && isShown, `${place}: ${text}`, { status, stdout, stderr });
      if (went) await treatment.after?.(host);
      return went;
    }
    case "settles":
      await until(`${place}: ${text} succeeds`, async () => (await host.run(text)).status === 0);
      return true;
    case "starts":
      host.start(treatment.node, text);
      await treatment.meanwhile?.(host);
      return true;
    case "acted":
      await treatment.by(host, text);
      return true;
    case "seen":
    case "untried":
      return true;
    default:
      return unreachable(treatment);
  }
}

async function followAll(t: Test, host: Host, statements: readonly Placed[]): Promise<boolean> {
  for (const statement of statements) {
    // Later commands depend on this one.
    if (!(await follow(t, host, statement))) return false;
  }
  return true;
}

for (const [cluster, statements] of [
  ["three encrypted machines", ENCRYPTED],
  ["an unencrypted cluster", PLAIN],
] as const) {
  t.test(`the commands for ${cluster} do what the guides say`, { timeout: 600_000 }, async (t) => {
    await withDirectory(async (directory) => {
      const host = await Host.open(directory);
      let isThrough = false;
      try {
        isThrough = await followAll(t, host, statements);
      } finally {
        if (!isThrough) t.comment(host.account());
        await host.close();
      }
    });
  });
}

t.test("commands that do not run here run where their row says, and every row is needed", async (t) => {
  t.ok(STATEMENTS.length >= 80, "the commands were found");
  const needed = new Set(STATEMENTS.map(({ text }) => rowOf(text)));
  t.same(
    rows().filter((row) => !needed.has(row)),
    [],
  );
  for (const { place, text } of STATEMENTS) {
    const treatment = treatmentOf(text);
    if (treatment?.kind !== "seen") continue;
    const other = readFileSync(join(REPOSITORY, treatment.by), "utf8");
    t.ok(other.includes(treatment.as), `${place}: ${treatment.by} has ${treatment.as}`);
  }
});

t.test("the reference lists exactly the alarms that a node can raise", async (t) => {
  const [, table = ""] = /^## Alarms\n(.*?)^## /ms.exec(textOf("docs/reference/alarms.md")) ?? [];
  const firstColumn = table.split("\n").map((row) => row.split("|")[1] ?? "");
  const alarms = firstColumn.flatMap((cell) => [...cell.matchAll(/`([^`]+)`/g)].map(([, text = ""]) => text));
  t.strictSame(alarms.sort(), Object.keys(ALARM_KINDS).sort());
});

t.test("a block of settings can be read", async (t) => {
  const blocks = [
    ...PAGES.map(textOf)
      .join("")
      .matchAll(/^ *```yaml\n(.*?)^ *```$/gms),
  ];
  t.ok(blocks.length > 0);
  for (const [, text = ""] of blocks) t.type(parse(text), Object);
});

t.test("the commands of a document are its blocks' and those in its sentences, each once", async (t) => {
  const document = [
    "Type `kvadm leader` or `kvadm log ls [n2]`; `kvd init` comes first, `kvd` later.",
    "   ```",
    "   kvd init --single   # once",
    "   kvadm leader",
    "   for i in 1 2; do",
    "     echo $i",
    "   done",
    "   ```",
    "```yaml",
    "a: 1",
    "```",
  ].join("\n");
  t.same(distinct(statementsOf(document)), [
    { line: 1, kind: "inline", text: "kvadm log ls n2" },
    { line: 3, kind: "block", text: "kvd init --single" },
    { line: 4, kind: "block", text: "kvadm leader" },
    { line: 5, kind: "block", text: "for i in 1 2; do\n  echo $i\ndone" },
  ]);
});
