import { readFileSync } from "node:fs";
import { identityToRecipient } from "age-encryption";
import t from "tap";
import { CLUSTER_LATEST } from "../../src/base/cluster-version.ts";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { openClient } from "../../src/client/open.ts";
import { runToEnd } from "../../src/dev/programs.ts";
import { until } from "../until.ts";
import { at, withoutTtl, withReleasedFiles } from "./released-files.ts";

/**
 * What 0.3.0 left of an encrypted cluster with a sharded prefix: the directories of three members that were killed, their
 * secrets, which protect nothing, and an encrypted backup. The snapshot and the export lack the last two writes.
 */
const ARCHIVE = "test/compat/format-19.tar.gz";
const LAST_WRITES = ['{"key":"after/crash","value":"1"}', '{"key":"users/9/after","value":"2"}'];
/** The keys below `gone/` were deleted after this moment. */
const BEFORE_DELETE = "2026-12-29T04:26:33Z";
/** The members move to loopback addresses that no other test uses. */
const ENDPOINTS = [1, 2, 3].map((index) => `127.19.0.${index}:7419`);
const FIRST = { host: "127.19.0.1", port: 7419 };

const linesOf = (text: string) => withoutTtl(text).trimEnd().split("\n");

t.test("all that 0.3.0 stored opens whole", { timeout: 300_000 }, (t) =>
  withReleasedFiles(ARCHIVE, async (files) => {
    const moves = ENDPOINTS.map((endpoint, index) => `n${index + 1}=${endpoint}`);
    for (const [index, endpoint] of ENDPOINTS.entries()) {
      await runToEnd("kvd", ["move", ...moves, "--data-dir", files.path(`n${index + 1}`)]);
      files.start(`n${index + 1}`, endpoint);
    }
    const admin = at(ENDPOINTS, "--key-file", files.path("secrets/admin.key"));
    const web = at(ENDPOINTS, "--key-file", files.path("secrets/web.key"));
    const backup = `${files.path("backup")} --identity ${files.path("secrets/backup.identity")}`;

    await t.test("the data directories", async (t) => {
      t.same(
        linesOf((await admin(KVCLI, "export")).stdout),
        [...linesOf(files.exported), ...LAST_WRITES].sort(),
      );
      t.equal((await admin(KVCLI, "history app/item-3")).stdout.match(/admin/g)?.length, 3);
      t.match((await admin(KVCLI, "lease ls")).stdout, /^3860720848347120 /m);
      t.match((await admin(KVADM, "audit")).stdout, /gone\//);
      t.match(await web(KVCLI, "get app/item-3"), { status: 0, stdout: "third" });
      t.match(await web(KVCLI, "put app/item-3 fourth"), { status: 5 });
      t.match(await admin(KVCLI, "incr users/9/after -o value"), { status: 0, stdout: "3\n" });
      const key = readFileSync(files.path("secrets/admin.key"), "utf8").trim();
      const client = await openClient({ endpoints: [FIRST], key, timeoutMs: 60_000 });
      t.teardown(() => client.close());
      t.match(await client.floor(), { floor: 5 });
      await until(
        "the cluster version rises",
        async () => (await client.status(FIRST)).clusterVersion === CLUSTER_LATEST,
      );
      t.match(await admin(KVADM, "check"), { status: 0 });
    });

    await t.test("the snapshot and the export", async (t) => {
      const restored = await files.restore("snapshot.kvd", "127.19.0.4:7419");
      t.equal(withoutTtl((await restored(KVCLI, "export")).stdout), files.exported);
      t.match(await restored(KVCLI, "del app/large"), { status: 0 });
      t.match(await restored(KVCLI, `import -f ${files.path("export.jsonl")}`), { status: 0 });
      t.equal(withoutTtl((await restored(KVCLI, "export")).stdout), files.exported);
    });

    await t.test("the backup", async (t) => {
      t.match(await admin(KVADM, `backup verify ${backup}`), { status: 0 });
      t.match(
        await admin(
          KVADM,
          `backup restore ${backup} --at ${BEFORE_DELETE} --out ${files.path("backup.kvd")}`,
        ),
        { status: 0 },
      );
      const restored = await files.restore("backup.kvd", "127.19.0.5:7419");
      const lines = linesOf((await restored(KVCLI, "export")).stdout);
      const gone = lines.filter((line) => line.includes('"gone/'));
      t.match(gone, [/gone\/a/, /gone\/b/]);
      t.same(
        lines.filter((line) => !gone.includes(line)),
        linesOf(files.exported),
      );
    });

    await t.test("the backup goes on without a gap", async (t) => {
      const recipient = await identityToRecipient(
        readFileSync(files.path("secrets/backup.identity"), "utf8").trim(),
      );
      const run = await admin(KVADM, `backup run --to ${files.path("backup")} --encrypt-to ${recipient}`);
      t.match(run, {
        status: 0,
        stdout: /before the upgrade/,
        stderr: /^[^\n]*nothing is removed now[^\n]*\n$/,
      });
      t.match(JSON.parse((await admin(KVADM, `backup verify ${backup} -o json`)).stdout), {
        restored_keys: linesOf(files.exported).length + LAST_WRITES.length,
        spans: { length: 1 },
      });
    });
  }),
);
