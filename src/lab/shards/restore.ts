// The end of a seed that has saved a snapshot: all machines are lost, and three new ones are restored at their addresses.
// No oracle follows the new cluster's log, so it is judged only by what a client that has kept running sees.

import { Client } from "../../client/client.ts";
import { offsetOf } from "../../client/watches/watch-cursor.ts";
import { present } from "../../core/base/assert.ts";
import { hasCode } from "../../core/base/errors.ts";
import type { KeyRecord } from "../../core/kv/key-record.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { initDataDirectory } from "../../node/storage/data-directory.ts";
import { readUserKey } from "../../node/storage/format/schema.ts";
import type { StoredRow } from "../../node/storage/format/snapshot-chunks.ts";
import { SIZES } from "../../node/storage/sizes.ts";
import type { SnapshotManifest } from "../../node/storage/snapshot.ts";
import { rowsIn } from "../../node/storage/snapshots/snapshot-source.ts";
import { restoredClusterId, restoredState } from "../../node/storage/state/initial-state.ts";
import { withScratch } from "../../system/files/scratch.ts";
import { joinedSnapshot } from "../../tools/backup/snapshot/joined-snapshot.ts";
import { verifiedContents } from "../../tools/backup/snapshot/snapshot-job.ts";
import { SimulatedDisk } from "../disk/simulated-disk.ts";
import { Volume } from "../disk/volume.ts";
import { equalData } from "../oracles/equal-data.ts";
import { demand } from "../oracles/violation.ts";
import { transportOf } from "../swarm/world.ts";
import { QUIET_JOB } from "../workload/quiet-job.ts";
import { genesisOf, type Member } from "../world/member.ts";
import { DATA_DIRECTORY } from "../world/member-disk.ts";
import { wiredMembers } from "../world/wiring.ts";
import { FAMILIES, PREFIXES } from "./plan.ts";
import type { SavedSnapshot } from "./saved-snapshot.ts";
import type { ShardWorld } from "./world.ts";

const STEP_MS_MAX = 60_000;
/** How long the operator takes to restore. Only the wall clocks show it. */
const OUTAGE_MS = 600_000;
const SECOND_RESTORE_CHANCE = 0.3;

/** A snapshot of all groups, as a file would hold it. */
interface Joined {
  readonly manifest: SnapshotManifest;
  readonly pages: readonly (readonly StoredRow[])[];
}

/** Restores a snapshot once or twice. Throws a Violation if a revision repeats, a value is wrong or a watch freezes. */
export class Restore {
  readonly #world: ShardWorld;
  readonly #saved: SavedSnapshot;
  readonly #client: Client;
  /** What a watch with `now` has delivered. */
  readonly #copy = new Map<string, KeyRecord>();
  #members: readonly Member[];
  /** The highest revision that any cluster has given to a change. */
  #revisionMax = 0;

  constructor(world: ShardWorld, saved: SavedSnapshot) {
    const { cluster } = world;
    const { reference } = cluster.ledger;
    const host = cluster.newHost("app");
    host.start(() => undefined);
    const endpoints = cluster.members.map(({ address }) => address);
    this.#world = world;
    this.#saved = saved;
    this.#client = new Client({ endpoints, timeoutMs: STEP_MS_MAX / 2 }, cluster.seams(host));
    this.#members = cluster.members;
    for (const key of reference.keys(""))
      this.#revisionMax = Math.max(this.#revisionMax, reference.versionsOf(key).at(-1)?.revision ?? 0);
  }

  async run(): Promise<void> {
    const { cluster, random } = this.#world;
    const joined = await this.#join();
    this.#keepCopy().catch(cluster.scheduler.fail);
    await this.#awaitCopy();
    await this.#restore(joined);
    cluster.trace.add("ops", "rare:restore");
    if (cluster.ledger.reference.lostKeys.size > 0) cluster.trace.count("rare:restore-after-lost-group");
    if (!random.isLucky(SECOND_RESTORE_CHANCE)) return;
    await this.#restore(joined);
    cluster.trace.add("ops", "rare:second-restore");
  }

  /** This uses the real disk, while virtual time stands still. */
  async #join(): Promise<Joined> {
    const { parts } = this.#saved;
    const joined = await withScratch(undefined, (scratch) => joinedSnapshot(parts, scratch, QUIET_JOB));
    const pages = [];
    for await (const rows of rowsIn(this.#world.crypto, verifiedContents(joined))) pages.push(rows);
    return { manifest: joined.manifest, pages };
  }

  async #restore(joined: Joined): Promise<void> {
    const { random } = this.#world;
    const client = this.#client;
    const prefix = random.pick(["", ...PREFIXES]);
    const watch = client.watch({ prefix });
    const from = await this.#ended("a watch starts", watch.started);
    const cursor = present(watch.cursor, "a started watch has a cursor");
    const position = offsetOf(cursor) === undefined ? { cursor } : { from };
    const ends = [firstChangeOf(watch)];
    await this.#replaceCluster(joined);
    await this.#checkKeys(joined);
    ends.push(firstChangeOf(client.watch({ prefix, ...position })));
    await this.#write();
    for (const end of await this.#ended("a watch learns of a restore", Promise.all(ends)))
      demand(hasCode(end, "compacted"), "a watch learns of a restore", () => `'${prefix}' got ${end}`);
    const reshard = client.shards.spread(PREFIXES[0], 2).then(() => client.shards.settled());
    await this.#ended("every move ends", reshard);
    await this.#write();
    await this.#awaitCopy();
  }

  async #replaceCluster({ manifest, pages }: Joined): Promise<void> {
    const { cluster, plan, random, crypto } = this.#world;
    const { scheduler, network, trace, keys } = cluster;
    const wallMs = Math.max(...this.#members.map(({ host }) => host.wallMs())) + OUTAGE_MS;
    for (const member of this.#members) member.scrap();
    const genesis = genesisOf(3, plan.isOneHost);
    const clusterId = restoredClusterId(crypto, random.bytes(32), manifest);
    const shared = {
      scheduler,
      network,
      trace,
      crypto,
      random,
      clusterId,
      openTransport: transportOf(plan.transport),
    };
    this.#members = [...wiredMembers(genesis, shared, (index) => ({ keys: keys[index] }))];
    const rows = async function* () {
      yield* pages;
    };
    for (const member of this.#members) {
      const volume = new Volume();
      const disk = new SimulatedDisk(volume, { sizes: SIZES, later: (end) => end(), wait: async () => {} });
      const initialState = restoredState({ manifest, rows }, genesis, crypto);
      await initDataDirectory(DATA_DIRECTORY, member.disk.identity, crypto, { disk, initialState });
      member.storage.replace({ volume });
      member.host.jumpWallClock(wallMs - member.host.wallMs());
      member.start();
    }
  }

  /** Each key has a record that it had since the save began, unless its TTL has ended. */
  async #checkKeys({ pages }: Joined): Promise<void> {
    const { reference } = this.#world.cluster.ledger;
    const expiries = pages.flat().filter(({ table }) => table === "expiries");
    const timed = new Set(expiries.map(({ key }) => keyText(readUserKey(key))));
    const found = await this.#scan();
    for (const key of new Set([...found.keys(), ...reference.keys("")]))
      if (found.has(key) || !timed.has(key)) reference.checkRead(key, found.get(key), this.#saved.since);
  }

  async #write(): Promise<void> {
    const before = this.#revisionMax;
    const puts = Promise.all(FAMILIES.map((family) => this.#client.put(`${family}p`, `after ${before}`)));
    const revisions = (await this.#ended("I42 a restored cluster serves", puts)).map(
      ({ revision }) => revision,
    );
    demand(
      Math.min(...revisions) > before,
      "revisions rise across a restore",
      () => `a put got revision ${Math.min(...revisions)}, after ${before}`,
    );
    this.#revisionMax = Math.max(...revisions);
  }

  async #keepCopy(): Promise<void> {
    for await (const event of this.#client.watch({ prefix: "", now: true })) {
      if (event.kind === "put") this.#copy.set(keyText(event.key), event.record);
      if (event.kind === "delete") this.#copy.delete(keyText(event.key));
    }
  }

  /** Keys may still expire, so each comparison has a new listing. */
  async #awaitCopy(): Promise<void> {
    const { cluster } = this.#world;
    const untilMs = cluster.scheduler.nowMs + STEP_MS_MAX;
    for (;;) {
      const found = await this.#scan();
      const keys = [...found.keys(), ...this.#copy.keys()];
      const wrong = keys.find((key) => !equalData(found.get(key), this.#copy.get(key)));
      if (wrong === undefined) return;
      demand(
        cluster.scheduler.nowMs < untilMs,
        "a live copy follows a restore",
        () => `it differs in ${wrong}`,
      );
      await cluster.runFor(1000);
    }
  }

  #scan(): Promise<ReadonlyMap<string, KeyRecord>> {
    const scan = async (): Promise<ReadonlyMap<string, KeyRecord>> => {
      const found = new Map<string, KeyRecord>();
      for await (const { key, record } of this.#client.scan({ prefix: "" })) found.set(keyText(key), record);
      return found;
    };
    return this.#ended("I42 a restored cluster serves", scan());
  }

  /** Lets virtual time pass until the call has ended. */
  async #ended<Answer>(rule: string, call: Promise<Answer>): Promise<Answer> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => {
      isSettled = true;
    });
    await this.#world.cluster.runFor(STEP_MS_MAX, () => isSettled);
    demand(isSettled, rule, () => `nothing happened for ${STEP_MS_MAX} ms`);
    return call;
  }
}

/** The error that ends a watch, or a description of the first change that it has delivered from the new cluster. */
async function firstChangeOf(watch: ReturnType<Client["watch"]>): Promise<unknown> {
  try {
    for await (const event of watch) if (event.kind === "put") return `a put at revision ${event.revision}`;
    return "no event";
  } catch (error) {
    return error;
  }
}
