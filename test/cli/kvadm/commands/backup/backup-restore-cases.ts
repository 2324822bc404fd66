import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { newToken, verifierOf } from "../../../../../src/system/io/principal-token.ts";
import { SystemClock } from "../../../../../src/system/io/system-clock.ts";
import { type BackupFixture, HOUR_MS, mark } from "./backup-fixture.ts";

/** `kvadm backup restore`. The cluster must have no TTLs, leases or principals yet. Compacts the history. */
export function restoreCases(t: Test, fixture: BackupFixture): void {
  const { root, client, backup, restoreKeys, json, filesIn, copy, forge, restored, liveKeys } = fixture;

  t.test("a restore does not fall back to an earlier full backup across a gap", async (t) => {
    copy("main", "forged");
    forge("forged", 3, (record) => ({ ...record, to: 1 }));
    fs.rmSync(join(root, "forged", filesIn("forged").findLast((file) => file.endsWith(".snap")) ?? ""));
    t.match(await backup("restore @/forged --out @/none.snap"), { status: 7, stderr: /snap' is missing/ });
    t.notOk(fs.existsSync(join(root, "none.snap")));
  });

  t.test("a malformed file counts as damaged, even if its hash is valid", async (t) => {
    for (const index of [0, 2]) {
      copy("main", "forged");
      forge("forged", index, (record, file) => {
        const cut = fs.readFileSync(file).subarray(0, -1);
        fs.writeFileSync(file, cut);
        return { ...record, bytes: cut.length, sha256: createHash("sha256").update(cut).digest("hex") };
      });
      const [generation] = fs.readdirSync(join(root, "forged"));
      t.match(await backup(`restore @/forged --folder ${generation} --out @/none.snap`), {
        status: 7,
        stderr: new RegExp(`${index}\\.\\w+' is malformed`),
      });
      t.notOk(fs.existsSync(join(root, "none.snap")));
    }
  });

  t.test("a restore has the TTLs, settings, principals and audit trail of its point in time", async (t) => {
    const create = (id: string) =>
      client.createPrincipal(id, { role: "read-only", verifier: verifierOf(newToken(id)) });
    for (const id of ["kept", "revoked", "rotated"]) await create(id);
    await client.put("copied", "", { ttlMs: 2 * HOUR_MS });
    await client.put("made-permanent", "", { ttlMs: HOUR_MS });
    await client.put("touched", "", { ttlMs: HOUR_MS });
    const ended = await client.grantLease({ ttlMs: HOUR_MS });
    await backup("run --to @/rich");
    await create("new");
    await client.revokeLease(ended.leaseId);
    await client.touch("touched", 9 * HOUR_MS);
    const unused = await client.grantLease({ ttlMs: 4 * HOUR_MS });
    const { leaseId } = await client.grantLease({ ttlMs: 5 * HOUR_MS });
    await client.put("leased", "", { leaseId });
    await client.put("changed", "", { ttlMs: 3 * HOUR_MS });
    await client.put("made-permanent", "");
    await client.operator.setLeaderLease(200);
    const time = await mark();
    await client.deleteRange({ start: "c", end: "m" });
    await client.revokePrincipal("revoked");
    t.match(await json("run --to @/rich"), { full_copy: null });
    await client.rotatePrincipal("rotated", { verifier: verifierOf(newToken("rotated")) });
    t.match(await json("run --to @/rich"), { full_copy: null });
    const state = await restored(`@/rich --at ${time} --no-without-revoked`);
    t.strictSame(state.hoursLeft, {
      [`lease ${leaseId}`]: 5,
      [`lease ${unused.leaseId}`]: 4,
      changed: 3,
      copied: 2,
      touched: 9,
    });
    t.strictSame(
      [state.principals, state.machine.leaderLeaseMs],
      [["kept", "new", "revoked", "rotated"], 200],
    );
    t.same([/created new/.test(state.audit), /revoked revoked/.test(state.audit)], [true, false]);
    t.match(state.result, { revived_principals: ["revoked", "rotated"] });
    const without = await restored(`@/rich --at ${time}`);
    t.strictSame(without.principals, ["kept", "new"]);
    t.match(without.result, { revoked_principals: ["revoked", "rotated"], lacking_principals: 1 });
    t.strictSame((await restored("@/rich")).principals, ["kept", "new", "rotated"]);
    await client.operator.setLeaderLease(0);
  });

  t.test("restoring a time that occurred twice requires its generation", async (t) => {
    await backup("run --to @/twice");
    await client.put("twice", "1");
    await backup("run --to @/twice");
    const first = await liveKeys();
    // By this record, the clock ran two minutes further, and was then set back.
    const on = (ms: number): number => ms + 120_000;
    forge("twice", 2, (one) => ({
      ...one,
      until_ms: on(one.until_ms),
      cluster_time_ms: on(one.cluster_time_ms),
    }));
    await backup("run --to @/twice");
    await client.put("twice", "2");
    const time = await mark();
    await backup("run --to @/twice");
    const [old, fresh] = (await json("ls @/twice")).folders.map(
      ({ folder: generation }: { folder: string }) => generation,
    );
    t.match(await backup(`restore @/twice --at ${time} --out @/none.snap`), {
      status: 5,
      stderr: new RegExp(`is ambiguous.* in ${old}, then in ${fresh}.* --folder`),
    });
    t.strictSame((await restored(`@/twice --at ${time} --folder ${old}`)).keys, first);
    t.strictSame((await restored(`@/twice --folder ${old}`)).keys, first);
    t.strictSame((await restored(`@/twice --at ${time} --folder ${fresh}`)).keys, await liveKeys());
    t.match(await backup("restore @/twice --folder 7 --out @/none.snap"), {
      status: 2,
      stderr: /no generation '7'/,
    });
  });

  t.test(
    "an age counts from the cluster's clock, and is refused if a backup is ahead of the local one",
    async (t) => {
      await backup("run --to @/age");
      const { now } = Date;
      t.capture(SystemClock.prototype, "wallMs", () => Date.now());
      t.teardown(() => void Object.assign(Date, { now }));
      for (const byMs of [HOUR_MS, -HOUR_MS]) {
        Date.now = () => now() + byMs;
        const { stderr } = await restoreKeys("twice --at 1ms --dry-run");
        const time = /(\S+) is revision/.exec(stderr)?.[1] ?? "";
        t.ok(Math.abs(Date.parse(time) - now()) < HOUR_MS / 2, stderr);
      }
      t.match(await backup("restore @/age --at 1ms --out @/none.snap"), {
        status: 2,
        stderr: /is ambiguous/,
      });
      t.match(await restoreKeys(`twice --at ${new Date(now()).toISOString()} --dry-run`), { status: 0 });
    },
  );

  t.test("a gap in the history is reported, triggers a full backup, and cannot be restored", async (t) => {
    await backup("run --to @/gap");
    await client.put("lost", "");
    const time = await mark();
    await client.compact((await client.put("lost", "found")).revision, { force: true });
    t.match(await backup("run --to @/gap"), {
      status: 0,
      stderr: /has a gap, because .* history/,
      stdout: /a full backup/,
    });
    t.match(await json("ls @/gap"), { spans: { length: 2 } });
    t.match(await backup(`restore @/gap --at ${time} --out @/none.snap`), {
      status: 5,
      stderr: /nearest .*, and /,
    });
    t.strictSame((await restored("@/gap")).keys, await liveKeys());
  });
}
