import { readFileSync } from "node:fs";
import { identityToRecipient } from "age-encryption";
import type { Test } from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import type { Client } from "../../src/client/client.ts";
import { formatEndpoint } from "../../src/client/endpoint-text.ts";
import { openClient } from "../../src/client/open.ts";
import { CLUSTER_0_5 } from "../../src/core/base/cluster-version.ts";
import { runToEnd } from "../../src/tools/dev/programs.ts";
import { until } from "../until.ts";
import { at, withoutTtl, withReleasedFiles } from "./released-files.ts";

/**
 * What a release left of an encrypted cluster with a sharded prefix: the directories of three members that were killed,
 * their secrets, which protect nothing, and an encrypted backup. The snapshot and the export lack the last two writes.
 */
interface Release {
  readonly format: number;
  /** The keys below `gone/` were deleted after this moment. */
  readonly beforeDelete: string;
  readonly leaseId: string;
  /** What the first run of this version says when it continues the backup. */
  readonly nextBackup: { readonly stdout: RegExp; readonly stderr: RegExp };
  /** Checks what only this format has. */
  readonly checkMore: (t: Test, cluster: RunningRelease) => Promise<void>;
}

interface RunningRelease {
  /** The admin's. */
  readonly client: Client;
  readonly withKey: (name: string) => ReturnType<typeof at>;
}

const LAST_WRITES = ['{"key":"after/crash","value":"1"}', '{"key":"users/9/after","value":"2"}'];

const linesOf = (text: string) => withoutTtl(text).trimEnd().split("\n");

export function opensWhole(t: Test, release: Release): Promise<void> {
  // The members move to loopback addresses that no other test uses.
  const addressOf = (index: number) => ({
    host: `127.${release.format}.0.${index}`,
    port: 7400 + release.format,
  });
  const endpointOf = (index: number) => formatEndpoint(addressOf(index));
  const [first, endpoints] = [addressOf(1), [1, 2, 3].map(endpointOf)];
  return withReleasedFiles(`test/compat/format-${release.format}.tar.gz`, async (files) => {
    const moves = endpoints.map((endpoint, index) => `n${index + 1}=${endpoint}`);
    for (const [index, endpoint] of endpoints.entries()) {
      await runToEnd("kvd", ["move", ...moves, "--data-dir", files.path(`n${index + 1}`)]);
      files.start(`n${index + 1}`, endpoint);
    }
    const withKey = (name: string) => at(endpoints, "--key-file", files.path(`secrets/${name}.key`));
    const admin = withKey("admin");
    const backup = `${files.path("backup")} --identity ${files.path("secrets/backup.identity")}`;

    await t.test("the data directories", async (t) => {
      t.same(
        linesOf((await admin(KVCLI, "export")).stdout),
        [...linesOf(files.exported), ...LAST_WRITES].sort(),
      );
      t.equal((await admin(KVCLI, "history app/item-3")).stdout.match(/admin/g)?.length, 3);
      t.match((await admin(KVCLI, "lease ls")).stdout, new RegExp(`^${release.leaseId} `, "m"));
      t.match((await admin(KVADM, "audit")).stdout, /gone\//);
      t.match(await admin(KVCLI, "incr users/9/after -o value"), { status: 0, stdout: "3\n" });
      const key = readFileSync(files.path("secrets/admin.key"), "utf8").trim();
      const client = await openClient({ endpoints: [first], key, timeoutMs: 60_000 });
      t.teardown(() => client.close());
      t.match(await client.floor(), { floor: 5 });
      await release.checkMore(t, { client, withKey });
      await until(
        "the cluster version rises",
        async () => (await client.status(first)).clusterVersion === CLUSTER_0_5,
      );
      t.match(await admin(KVADM, "check"), { status: 0 });
    });

    await t.test("the snapshot and the export", async (t) => {
      const restored = await files.restore("snapshot.kvd", endpointOf(4));
      t.equal(withoutTtl((await restored(KVCLI, "export")).stdout), files.exported);
      t.match(await restored(KVCLI, "del app/item-3"), { status: 0 });
      t.match(await restored(KVCLI, `import -f ${files.path("export.jsonl")}`), { status: 0 });
      t.equal(withoutTtl((await restored(KVCLI, "export")).stdout), files.exported);
    });

    await t.test("the backup", async (t) => {
      t.match(await admin(KVADM, `backup verify ${backup}`), { status: 0 });
      t.match(
        await admin(
          KVADM,
          `backup restore ${backup} --at ${release.beforeDelete} --out ${files.path("backup.kvd")}`,
        ),
        { status: 0 },
      );
      const restored = await files.restore("backup.kvd", endpointOf(5));
      const lines = linesOf((await restored(KVCLI, "export")).stdout);
      const gone = lines.filter((line) => line.includes('"gone/'));
      t.match(gone, [/gone\/a/, /gone\/b/]);
      t.same(
        lines.filter((line) => !gone.includes(line)),
        linesOf(files.exported),
      );
    });

    await t.test("the backup goes on without a gap", async (t) => {
      const identity = readFileSync(files.path("secrets/backup.identity"), "utf8").replace(/^#.*/gm, "");
      const recipient = await identityToRecipient(identity.trim());
      // The release's backup gets older every day, and its age must not be the reason for a full copy.
      const flags = `--encrypt-to ${recipient} --full-every 3650d`;
      const run = await admin(KVADM, `backup run --to ${files.path("backup")} ${flags}`);
      t.match(run, {
        status: 0,
        ...release.nextBackup,
      });
      t.match(JSON.parse((await admin(KVADM, `backup verify ${backup} -o json`)).stdout), {
        restored_keys: linesOf(files.exported).length + LAST_WRITES.length,
        spans: { length: 1 },
      });
    });
  });
}
