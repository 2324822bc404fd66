import { readFileSync } from "node:fs";
import { identityToRecipient } from "age-encryption";
import type { Test } from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import type { Client } from "../../src/client/client.ts";
import { openClient } from "../../src/client/open.ts";
import { CLUSTER_FLOOR } from "../../src/core/base/cluster-version.ts";
import { formatEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import { until } from "../framework/until.ts";
import { addressOf, at, withoutTtl, withReleasedFiles } from "./released-files.ts";

/**
 * What a release left of an encrypted cluster with a sharded prefix: the directories of three members that were killed,
 * their secrets, which protect nothing, and an encrypted backup. The snapshot and the export lack the last two writes.
 */
interface Release {
  readonly format: number;
  /** Given if it is above the floor, to which older clusters rise. */
  readonly clusterVersion?: number;
  /** A key with three changes in the history; `app/item-3` by default. */
  readonly changedKey?: string;
  /** More than 1 if the release has left a gap in the backup. */
  readonly backupSpans?: number;
  /** The values of `after/crash` and `users/9/after`. */
  readonly lastWrites: readonly [number, number];
  /** Their earlier values, if the snapshot and the backup have these keys. */
  readonly savedWrites?: readonly [number, number];
  /** The keys below `gone/` were deleted after this moment. */
  readonly beforeDelete: string;
  readonly goneKeys: readonly string[];
  /** Other keys that changed between that moment and the snapshot, with their earlier values. */
  readonly earlierValues?: Readonly<Record<string, string>>;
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

const linesOf = (text: string) => withoutTtl(text).trimEnd().split("\n");

function withWrites(exported: string, writes?: readonly [number, number]): string[] {
  const keys = writes === undefined ? [] : ["after/crash", "users/9/after"];
  const others = linesOf(exported).filter((line) => !keys.includes(JSON.parse(line).key));
  return [...others, ...keys.map((key, at) => `{"key":"${key}","value":"${writes?.[at]}"}`)].sort();
}

export function opensWhole(t: Test, release: Release): Promise<void> {
  const endpointOf = (index: number) => formatEndpoint(addressOf(release.format, index));
  const first = addressOf(release.format, 1);
  return withReleasedFiles(`test/compat/format-${release.format}.tar.gz`, async (files) => {
    const endpoints = await files.startMembers(release.format);
    const [latest, saved] = [release.lastWrites, release.savedWrites].map((writes) =>
      withWrites(files.exported, writes),
    );
    const withKey = (name: string) => at(endpoints, "--key-file", files.path(`secrets/${name}.key`));
    const admin = withKey("admin");
    const backup = `${files.path("backup")} --identity ${files.path("secrets/backup.identity")}`;

    await t.test("the data directories", async (t) => {
      t.same(linesOf((await admin(KVCLI, "export")).stdout), latest);
      t.equal(
        (await admin(KVCLI, `history ${release.changedKey ?? "app/item-3"}`)).stdout.match(/admin/g)?.length,
        3,
      );
      t.match((await admin(KVCLI, "lease ls")).stdout, new RegExp(`^${release.leaseId} `, "m"));
      t.match((await admin(KVADM, "audit")).stdout, /gone\//);
      t.match(await admin(KVCLI, "incr users/9/after -o value"), {
        status: 0,
        stdout: `${release.lastWrites[1] + 1}\n`,
      });
      const key = readFileSync(files.path("secrets/admin.key"), "utf8").trim();
      const client = await openClient({ endpoints: [first], key, timeoutMs: 60_000 });
      t.teardown(() => client.close());
      t.match(await client.floor(), { floor: 5 });
      await release.checkMore(t, { client, withKey });
      await until(
        "the cluster version rises",
        async () => (await client.status(first)).clusterVersion === (release.clusterVersion ?? CLUSTER_FLOOR),
      );
      // A member is verified only once the new cluster is safe to stop.
      await until("every member is verified", async () => (await admin(KVADM, "check")).status === 0);
    });

    await t.test("the snapshot and the export", async (t) => {
      const restored = await files.restore("snapshot.kvd", endpointOf(4));
      t.strictSame(linesOf((await restored(KVCLI, "export")).stdout), saved);
      t.match(await restored(KVCLI, "del app/item-3"), { status: 0 });
      t.match(await restored(KVCLI, `import --skip-leased -f ${files.path("export.jsonl")}`), { status: 0 });
      t.strictSame(linesOf((await restored(KVCLI, "export")).stdout), saved);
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
      t.strictSame(
        gone.map((line) => JSON.parse(line).key),
        release.goneKeys,
      );
      t.same(
        lines.filter((line) => !gone.includes(line)),
        saved
          ?.filter((line) => !line.includes('"gone/'))
          .map((line) => {
            const { key } = JSON.parse(line);
            const value = release.earlierValues?.[key];
            return value === undefined ? line : JSON.stringify({ key, value });
          }),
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
        restored_keys: latest?.length,
        spans: { length: release.backupSpans ?? 1 },
      });
    });
  });
}
