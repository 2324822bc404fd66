import { isDeepStrictEqual } from "node:util";
import { openClient } from "../../../src/client/open.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { WatchLog } from "../../framework/etcd/watch-log.ts";
import type { Faults } from "../../framework/long-check.ts";
import { outputOf } from "../../framework/processes/processes.ts";
import { KVADM, MigratingStore } from "./migrating-store.ts";
import { grantLeases, type Leases, permittedCalls } from "./permitted-calls.ts";
import { addUsers, drawSite, type Identity, ROOT_PASSWORD, type Site } from "./random-site.ts";
import { ALL_KEYS } from "./random-trip.ts";

const CHANGES = 20;
const MARK = { key: Buffer.from("mark") };
const SHOWN_FAULTS = 30;
const WATCHES_AT_ONCE = 100;

/** By identity and call. */
type Answers = ReadonlyMap<Identity, ReadonlyMap<string, boolean>>;

interface Difference {
  readonly identity: Identity;
  readonly call: string;
  readonly isYes: boolean;
}

/**
 * Migrates a random site from etcd to kvd and back. Each identity must get the same yes or no for each call at all three
 * stops, and a watch from each revision the same events. `version` is that of etcd.
 */
export async function rightsTrip(dir: string, seed: number, version: string): Promise<Faults> {
  const random = new SeededRandom(seed);
  const site = await drawSite(dir, seed, random, version);
  const trip = new Trip(await MigratingStore.up(dir, site.security), site, random, version);
  const stop = (): void => void trip.store.down().then(() => process.exit(1));
  process.on("SIGINT", stop).on("SIGTERM", stop);
  try {
    const [before, atKvd, after] = await trip.run();
    const listed = new Set<string>();
    for (const one of differences(before, atKvd)) {
      const reason = listedReason(one, site, version);
      if (reason === undefined) trip.faults.push(`${textOf(one)} on kvd`);
      else listed.add(reason);
    }
    trip.faults.push(...differences(before, after).map((one) => `${textOf(one)} after the way back`));
    const all = [...before.values()].flatMap((calls) => [...calls.values()]);
    const counts = `${all.filter(Boolean).length} of ${all.length} calls permitted, ${trip.watches} watches`;
    console.log(
      `site ${seed} (${site.title}): ${counts}; listed differences: ${[...listed].join("; ") || "none"}`,
    );
    return trip.faults.slice(0, SHOWN_FAULTS).map((fault) => `site ${seed}: ${fault}`);
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
    await trip.store.down();
  }
}

function differences(before: Answers, after: Answers): readonly Difference[] {
  return [...after].flatMap(([identity, calls]) =>
    [...calls]
      .filter(([call, isYes]) => (before.get(identity)?.get(call) ?? false) !== isYes)
      .map(([call, isYes]) => ({ identity, call, isYes })),
  );
}

function textOf({ identity, call, isYes }: Difference): string {
  return `${identity.title}: ${call} is ${isYes ? "permitted" : "refused"} only`;
}

/** The differences that docs/reference/etcd-compatibility.md lists. */
function listedReason(
  { identity, call, isYes }: Difference,
  site: Site,
  version: string,
): string | undefined {
  const [minor = 0, patch = 0] = version.split(".").slice(1).map(Number);
  const { name, password } = identity;
  const isUser = name === "root" || site.users.has(name);
  // With this flag etcd's gateway cannot connect to etcd itself, so all JSON fails there, whoever asks.
  if (call.startsWith("JSON") && site.security.etcdFlags.some((flag) => flag.includes("allowed-hostname")))
    return "JSON beside allowed hosts";
  if (call === "Auth.AuthStatus" && minor < 5) return "a call that this old etcd lacks";
  // For a few releases, etcd kept Status for root. 3.5.32 and 3.7.0 give it to every user.
  if (isYes) return call === "Maintenance.Status" && isUser ? "Status for every user" : undefined;
  if (password === "") return "the empty password";
  if (site.isAuthEnabled && !isUser) return "a certificate that names no user";
  if (call.startsWith("Watch") && call.endsWith('"\\u0000"]')) return "a watch without an end";
  if (call === "Auth.AuthStatus" && minor > 5) return "AuthStatus only for root";
  return minor < 5 || (minor === 5 && patch < 30) ? "checks that this old etcd lacks" : undefined;
}

class Trip {
  readonly store: MigratingStore;
  readonly faults: string[] = [];
  watches = 0;
  readonly #site: Site;
  readonly #random: SeededRandom;
  readonly #leases: Leases;
  readonly #hasAuthStatus: boolean;

  constructor(store: MigratingStore, site: Site, random: SeededRandom, version: string) {
    this.#hasAuthStatus = !version.startsWith("3.4.");
    this.store = store;
    this.#site = site;
    this.#random = random;
    const keysOf = (id: bigint) =>
      ["0", "ac", "b/", "d"].filter(() => random.isLucky(0.3)).map((key) => `${key}${id}`);
    this.#leases = new Map([1n, 2n, -3n].map((id) => [id, keysOf(id)]));
  }

  async run(): Promise<readonly [before: Answers, atKvd: Answers, after: Answers]> {
    const { store } = this;
    await addUsers(store.client, this.#site, this.#random);
    await grantLeases(await this.#root(), this.#leases);
    const before = await this.#answers();
    await this.#migrate("on kvd", () => store.toKvd("member"));
    const atKvd = await this.#answers();
    await this.#migrate(
      "after the way back",
      () => this.#rollBack(),
      () => this.#spendRevisions(),
    );
    return [before, atKvd, await this.#answers()];
  }

  async #root(client = this.store.client): Promise<GrpcClient> {
    if (this.#site.isAuthEnabled) await client.authenticate("root", ROOT_PASSWORD);
    return client;
  }

  async #answers(): Promise<Answers> {
    const server = { url: this.store.url, root: await this.#root(), leases: this.#leases };
    const answers = new Map<Identity, ReadonlyMap<string, boolean>>();
    for (const identity of this.#site.identities)
      answers.set(identity, await permittedCalls(identity, server));
    return answers;
  }

  /** Changes some keys, and compares the watches from all revisions before and after `migrate`. */
  async #migrate(where: string, migrate: () => Promise<void>, lastStep?: () => Promise<void>): Promise<void> {
    const compacted = await this.#change();
    const before = await this.#watches();
    await lastStep?.();
    const { header, authRevision } = await this.#status();
    const seen = header?.revision ?? 0;
    await migrate();
    const after = await this.#watches();
    const mark = after.at(-1)?.slice(1) ?? [];
    if (after.length <= seen) this.faults.push(`the revision fell below ${seen} ${where}`);
    if (this.#hasAuthStatus && authRevision && (await this.#status()).authRevision !== authRevision)
      this.faults.push(`AuthRevision differs ${where}`);
    for (const [index, found] of after.entries()) {
      const old = before[index] ?? before.at(-1)?.slice(0, 1) ?? [];
      // The values that the changes of the compacted revision have replaced are gone, so kvd keeps none of its changes.
      const mayEnd = isCancelled(old) || index + 1 === compacted;
      const isRight = isCancelled(found) ? mayEnd : isDeepStrictEqual(found, [...old, ...mark]);
      if (!isRight) this.faults.push(`a watch from revision ${index + 1} differs ${where}`);
      this.watches++;
    }
  }

  /** Puts a mark, and returns what a watch from each revision reports up to it. The first is from revision 1. */
  async #watches(): Promise<readonly (readonly object[])[]> {
    const last = (await (await this.#root()).call("KV.Put", MARK)).header?.revision ?? 0;
    const reports: object[][] = [];
    // etcd serves the watches of the past every 100 ms, so they go in batches.
    while (reports.length < last) {
      // Node gives up a connection after 1,000 frames for canceled calls.
      const root = await this.#root(new GrpcClient(this.store.url, this.#site.security.tls));
      const length = Math.min(WATCHES_AT_ONCE, last - reports.length);
      const logs = Array.from(
        { length },
        (_, index) => new WatchLog(root, { ...ALL_KEYS, startRevision: reports.length + index + 1 }),
      );
      for (const log of logs) {
        await log.reach(last);
        reports.push(log.take());
        log.close();
      }
      root.close();
    }
    return reports;
  }

  /** etcd 3.4 lacks this call. */
  async #status() {
    const { header } = await this.store.client.call("KV.Range", MARK);
    const status = await this.store.client.call("Auth.AuthStatus", {}).catch(() => undefined);
    return { header, authRevision: status?.authRevision };
  }

  /** Returns the revision at which it has compacted the history, if it did. */
  async #change(): Promise<number | undefined> {
    const [root, random] = [await this.#root(), this.#random];
    const revisions: number[] = [];
    for (let done = 0; done < CHANGES; done++) {
      const [one, other] = ["x", "y"].map((prefix) => ({ key: Buffer.from(`${prefix}${random.below(3)}`) }));
      const success = [{ requestDeleteRange: one }, { requestPut: { ...other, value: random.bytes(3) } }];
      revisions.push((await root.call("KV.Txn", { success })).header?.revision ?? 0);
    }
    if (random.isLucky(0.3)) return undefined;
    const revision = random.pick(revisions);
    await root.call("KV.Compact", { revision, physical: true });
    return revision;
  }

  /** kvd has revisions without a change, and may stand at one. */
  async #spendRevisions(): Promise<void> {
    const revision = (await this.#status()).header?.revision ?? 0;
    const client = await openClient({ ...this.store.kvd.access, timeoutMs: 60_000 });
    await client.advanceRevision(revision + this.#random.below(3)).finally(() => client.close());
  }

  async #rollBack(): Promise<void> {
    const { kvd, file } = this.store;
    const cluster = [`--endpoints=${kvd.endpoints()}`, `--key-file=${kvd.keyFile}`, "--timeout=60s"];
    await outputOf([...KVADM, "snapshot", "save", file, "--format=etcd", "--allow-wider-access", ...cluster]);
    await this.store.toEtcd();
  }
}

function isCancelled(report: readonly object[]): boolean {
  return report.some((entry) => "canceled" in entry && entry.canceled === true);
}
