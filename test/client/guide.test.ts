import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import {
  CHANGE_NAMES,
  CLIENT_NAMES,
  DELETE_RANGE_NAMES,
  LOCK_NAMES,
  PAST_NAMES,
  READ_NAMES,
} from "../../src/client/arguments/option-names.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { runExample } from "../framework/simulation/manual-example.ts";

const GUIDE = ["client", "client-keys", "client-coordination", "configuration", "recipes"]
  .map((name) => readFileSync(join(REPOSITORY, `docs/guides/${name}.md`), "utf8"))
  .join("\n");

/** The guide's examples, each with the heading that it stands under. */
function examples(): readonly { readonly heading: string; readonly code: string }[] {
  return GUIDE.split(/^#+ /m).flatMap((section) => {
    const heading = section.split("\n", 1)[0] ?? "";
    return [...section.matchAll(/^```js\n(.*?)^```$/gms)].map((match) => ({ heading, code: match[1] ?? "" }));
  });
}

for (const { heading, code } of examples())
  t.test(`the example under "${heading}" does what it says`, () => runExample(code));

t.test("the registry recipe registers again after its lease is lost", () =>
  runExample(`${examples().find(({ heading }) => heading === "Service discovery")?.code}
    const { revision } = await client.revokeLease(lease.leaseId);
    for await (const event of client.watch({ key: "services/web/a", from: revision }))
      if (event.kind === "put") break;`),
);

t.test("the cron recipes use a new key on the day after daylight saving time begins", async (t) => {
  const [shell] = /^key="cron.*/m.exec(GUIDE) ?? [];
  const [js] = /^const key = `report.*/m.exec(GUIDE) ?? [];
  // This is 00:30 in London, and still the previous day in UTC.
  const now = "2026-03-29T23:30:00Z";
  const inZone = (TZ: string) => ({ env: { ...process.env, TZ }, encoding: "utf8" }) as const;
  const script = `date() { command date -d ${now} "$@"; }; ${shell}; echo $key`;
  t.equal(execFileSync("sh", ["-c", script], inZone("GMT0BST,M3.5.0/1,M10.5.0")), "cron/report/2026-03-30\n");
  const program = `${js?.replace("new Date()", `new Date("${now}")`)}\nkey`;
  t.equal(execFileSync(process.execPath, ["-p", program], inZone("Europe/London")), "report/2026-03-30\n");
});

t.test("the reference lists every option", async (t) => {
  const names = [CLIENT_NAMES, DELETE_RANGE_NAMES, LOCK_NAMES, PAST_NAMES, READ_NAMES, CHANGE_NAMES].flatMap(
    (all) =>
      Object.entries(all).flatMap(([name, rule]) => (typeof rule === "object" ? Object.keys(rule) : [name])),
  );
  const table = readFileSync(join(REPOSITORY, "docs/reference/client-options.md"), "utf8");
  for (const name of new Set(names)) t.match(table, `\`${name}\``, name);
});

t.test("the guide has examples of every change", async (t) => {
  t.ok(examples().length >= 7);
  for (const method of ["put", "delete", "get", "scan", "modify", "putAll", "txn", "deleteRange"])
    t.match(GUIDE, `client.${method}(`);
});
