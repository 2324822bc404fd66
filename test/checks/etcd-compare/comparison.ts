import { compareBytes } from "../../../src/core/base/bytes.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { EtcdError, isEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { MethodName, RequestOf } from "../../../src/system/etcd-protocol/grpc-client.ts";
import type { NewStore } from "../../framework/etcd/new-stores.ts";
import { Requests } from "../../framework/etcd/requests.ts";
import { management, USERS, use } from "../../framework/etcd/rights.ts";
import { WatchLog } from "../../framework/etcd/watch-log.ts";
import { callAsJson } from "./json-call.ts";

const WATCHES_MAX = 6;
const TIMEOUT_MS = 60_000;
const FORMS = ["gRPC", "gRPC", "JSON with numbers", "JSON with text"] as const;

type Store = Pick<NewStore, "client" | "endpoint">;
type Form = (typeof FORMS)[number];

/** The two stores have answered differently. Nothing after that could be compared. */
export class Difference extends Error {}

interface WatchPair {
  readonly request: ReturnType<Requests["watch"]>;
  readonly logs: readonly [etcd: WatchLog, kvd: WatchLog];
}

/** Sends the same seeded requests to etcd and to an etcd listener, one at a time. Both stores must have the same past. */
export class Comparison {
  /** How often each method had each outcome, and how many events were equal. */
  readonly tally = new Map<string, number>();
  compared = 0;
  readonly #etcd: Store;
  readonly #kvd: Store;
  readonly #seed: number;
  readonly #random: SeededRandom;
  readonly #requests: Requests;
  #watches: WatchPair[] = [];
  /** The real etcd's version is 3.MINOR. */
  #minor = 0;
  /** How the next request travels. Watches always use gRPC. */
  #form: Form = "gRPC";
  /** Who sends the next request, once authentication is on. */
  #user: { readonly name: string; readonly etcd: string; readonly kvd: string } | undefined;

  /** `floor` is the revision at which both stores were compacted. */
  constructor({ etcd, kvd }: Readonly<Record<"etcd" | "kvd", Store>>, seed: number, { floor = 0 } = {}) {
    this.#etcd = etcd;
    this.#kvd = kvd;
    this.#seed = seed;
    this.#random = new SeededRandom(seed);
    this.#requests = new Requests(this.#random);
    this.#requests.floor = floor;
  }

  /** Rejects with the first `Difference`. */
  async run(count: number): Promise<void> {
    const { version } = await this.#etcd.client.call("Maintenance.Status", {});
    this.#minor = Number(version.split(".")[1]);
    this.#requests.keepsDeletesAtFloor =
      this.#minor >= 6 || (this.#minor === 5 && Number(version.split(".")[2]) >= 16);
    this.#requests.hidesLeases = this.#minor >= 7;
    try {
      // This also tells the revision.
      await this.#both("Lease.LeaseLeases", {});
      while (this.compared < count) await this.#step();
      await this.#compareWatches();
    } finally {
      for (const log of this.#watches.flatMap(({ logs }) => logs)) log.close();
    }
  }

  /** Turns authentication on, and then sends `count` more requests as several users, while root changes their rights. */
  async runWithUsers(count: number): Promise<void> {
    const [random, requests] = [this.#random, this.#requests];
    for (const name of USERS) {
      await this.#both("Auth.AuthEnable", {});
      await this.#both("Auth.UserAdd", { name, password: name });
    }
    await this.#both("Auth.UserGrantRole", { user: "root", role: "root" });
    await this.#both("Auth.AuthEnable", {});
    const logIn = async ({ client }: Store, name: string): Promise<string> =>
      (await client.call("Auth.Authenticate", { name, password: name })).token;
    const [root, ...others] = await Promise.all(
      USERS.map(async (name) => ({
        name,
        etcd: await logIn(this.#etcd, name),
        kvd: await logIn(this.#kvd, name),
      })),
    );
    for (const end = this.compared + count; this.compared < end;) {
      const isManaging = random.isLucky(0.3);
      this.#user = random.isLucky(isManaging ? 0.85 : 0.1) ? root : random.pick(others);
      if (this.#user === root && random.isLucky(0.1)) await this.#both("Lease.LeaseGrant", requests.grant());
      const drawn = isManaging ? management(random) : use(random, requests);
      // Older versions show the grants of the role root, although they have no effect.
      if (drawn?.[0] === "Auth.RoleGet" && drawn[1].role === "root" && this.#minor < 7) continue;
      if (drawn?.[0] === "KV.Txn") await this.#txn(drawn[1]);
      else if (drawn !== undefined) await this.#both(drawn[0], drawn[1]);
    }
  }

  async #step(): Promise<unknown> {
    const requests = this.#requests;
    const draw = this.#random.below(200);
    if (draw < 52) return this.#both("KV.Range", requests.range());
    if (draw < 102) return this.#both("KV.Put", requests.put());
    if (draw < 112) return this.#both("KV.DeleteRange", requests.deleteRange());
    if (draw < 174) return this.#txn(requests.txn());
    if (draw < 182) return this.#both("Lease.LeaseGrant", requests.grant());
    if (draw < 184) return this.#both("Lease.LeaseRevoke", { ID: requests.lease() });
    if (draw < 188) return this.#both("Lease.LeaseKeepAlive", { ID: requests.lease() });
    if (draw < 193) return this.#both("Lease.LeaseTimeToLive", { ID: requests.lease(), keys: draw < 191 });
    if (draw === 193 && this.#random.isLucky(0.2)) return this.#defragment();
    if (draw < 195) return this.#both("Lease.LeaseLeases", {});
    return draw < 199 ? this.#watch() : this.#compact();
  }

  async #both<Name extends MethodName>(name: Name, request: RequestOf<Name>): Promise<object> {
    const [ofEtcd, ofKvd] = await Promise.all([
      ask(this.#etcd, name, request, { token: this.#user?.etcd, form: this.#form }),
      ask(this.#kvd, name, request, { token: this.#user?.kvd, form: this.#form }),
    ]);
    return this.#settle(name, request, ofEtcd, ofKvd);
  }

  /** Leaves out the two differences that the manual names for transactions. */
  async #txn(request: RequestOf<"KV.Txn">): Promise<unknown> {
    const ofKvd = await ask(this.#kvd, "KV.Txn", request, { token: this.#user?.kvd, form: this.#form });
    if (isEtcdError(ofKvd, "duplicateKey") && hasUncheckedDelete(request))
      return this.#count("left out: a put and a delete of one key that etcd may allow");
    const ofEtcd = await ask(this.#etcd, "KV.Txn", request, { token: this.#user?.etcd, form: this.#form });
    const hasBadPut = isEtcdError(ofEtcd, "leaseNotFound") || isEtcdError(ofEtcd, "keyNotFound");
    const hasBadRange = isEtcdError(ofKvd, "compacted") || isEtcdError(ofKvd, "futureRevision");
    // The etcd listener looks for a put's key before its lease, as etcd did before 3.7.
    const isLeaseFirst = this.#minor >= 7 && isEtcdError(ofEtcd, "leaseNotFound");
    if ((hasBadPut && hasBadRange) || (isLeaseFirst && isEtcdError(ofKvd, "keyNotFound")))
      return this.#count("left out: which of two faults is named");
    return this.#settle("KV.Txn", request, ofEtcd, ofKvd);
  }

  async #compact(): Promise<void> {
    // A compaction would end the watches that have not caught up yet.
    await this.#compareWatches();
    const request = this.#requests.compaction();
    const answer = await this.#both("KV.Compact", request);
    if (!(answer instanceof EtcdError)) this.#requests.floor = request.revision ?? 0;
    if (this.#random.isLucky(0.5)) await this.#defragment();
  }

  /** A defragmentation changes nothing that clients see, not even at the revision of the last compaction. */
  async #defragment(): Promise<void> {
    await this.#both("Maintenance.Defragment", {});
    await this.#both("KV.Range", { ...this.#requests.range(), revision: this.#requests.floor });
    await this.#watch(this.#requests.watch(this.#requests.floor));
  }

  async #watch(request = this.#requests.watch()): Promise<void> {
    if (this.#watches.length === WATCHES_MAX) return;
    const logs = [new WatchLog(this.#etcd.client, request), new WatchLog(this.#kvd.client, request)] as const;
    this.#watches.push({ request, logs });
    await Promise.all(logs.map((log) => log.reach(0)));
    this.compared++;
  }

  /** Changes the first key of every watch, so that each has a last event to wait for. Then ends some of the watches. */
  async #compareWatches(): Promise<void> {
    const keys = [...new Set(this.#watches.map(({ request }) => request.key))];
    // A watch may start two revisions ahead.
    for (const _ of [1, 2])
      await this.#both("KV.Txn", { success: keys.map((key) => ({ requestPut: { key } })) });
    const putRevision = this.#requests.revision;
    await this.#both("KV.Txn", { success: keys.map((key) => ({ requestDeleteRange: { key } })) });
    const kept: WatchPair[] = [];
    for (const { request, logs } of this.#watches) {
      const last = request.filters?.includes("NODELETE") ? putRevision : this.#requests.revision;
      await Promise.all(logs.map((log) => log.reach(last)));
      const [ofEtcd, ofKvd] = [logs[0].take(), logs[1].take()];
      this.#demandEqual("Watch", request, ofEtcd, ofKvd);
      this.#count("Watch: events and notices", ofEtcd.length);
      if (!logs[0].isOver && this.#random.isLucky(0.4)) kept.push({ request, logs });
      else for (const log of logs) log.close();
    }
    this.#watches = kept;
  }

  #settle(name: string, request: unknown, ofEtcd: object, ofKvd: object): object {
    this.#demandEqual(name, request, ofEtcd, ofKvd);
    this.compared++;
    this.#count(`sent as ${this.#form}`);
    this.#form = this.#random.pick(FORMS);
    this.#count(`${name}: ${ofEtcd instanceof EtcdError ? ofEtcd.message : "answered"}`);
    const { header } = ofEtcd as { readonly header?: { readonly revision: number } };
    this.#requests.revision = header?.revision ?? this.#requests.revision;
    return ofEtcd;
  }

  #demandEqual(name: string, request: unknown, ofEtcd: object, ofKvd: object): void {
    const [expected, found] = [textOf(ofEtcd), textOf(ofKvd)];
    if (expected === found) return;
    const { revision, floor } = this.#requests;
    throw new Difference(
      `seed ${this.#seed}, after ${this.compared} requests, at revision ${revision}, compacted at ${floor}\n` +
        `${this.#user?.name ?? "anyone"}, ${this.#form}: ${name} ${textOf(request)}\netcd: ${expected}\nkvd:  ${found}`.replaceAll(
          /z{100,}/g,
          "z...",
        ),
    );
  }

  #count(what: string, times = 1): void {
    this.tally.set(what, (this.tally.get(what) ?? 0) + times);
  }
}

/** The reply or the error. */
async function ask<Name extends MethodName>(
  { client, endpoint }: Store,
  name: Name,
  request: RequestOf<Name>,
  { token, form }: { readonly token: string | undefined; readonly form: Form },
): Promise<object> {
  try {
    const reply = (await (form === "gRPC"
      ? client.call(name, request, {
          timeoutMs: TIMEOUT_MS,
          metadata: token ? { token } : {},
        })
      : callAsJson(name, request as object, {
          endpoint,
          token,
          isBare: form === "JSON with numbers",
          timeoutMs: TIMEOUT_MS,
        }))) as { readonly TTL?: number };
    // etcd sends no header here.
    if (name === "Maintenance.Defragment") return {};
    // The time that is left of a lease depends on the clock.
    return name === "Lease.LeaseTimeToLive" ? { ...reply, TTL: Math.sign(reply.TTL ?? 0) } : reply;
  } catch (error) {
    if (error instanceof EtcdError) return error;
    throw error;
  }
}

/** JSON without the identity of the server, and with those lists sorted that etcd leaves in any order. */
function textOf(message: unknown): string {
  return JSON.stringify(message, function (this: Record<string, unknown>, name: string, json: unknown) {
    const value = this[name];
    if (name === "clusterId" || name === "memberId" || name === "raftTerm") return undefined;
    if (value instanceof EtcdError) return `${value.code}: ${value.message}`;
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    if (name === "keys" && Array.isArray(value)) return value.toSorted(compareBytes);
    if (name === "leases" && Array.isArray(value)) return value.map(({ ID }) => `${ID}`).sort();
    return typeof value === "bigint" ? `${value}` : json;
  });
}

/** etcd does not notice that a delete clashes with a put if the delete is open-ended, or in some nestings. */
function hasUncheckedDelete({ success = [], failure = [] }: RequestOf<"KV.Txn">, isNested = false): boolean {
  return [...success, ...failure].some(({ requestTxn, requestDeleteRange }) => {
    if (requestTxn !== undefined) return hasUncheckedDelete(requestTxn, true);
    return requestDeleteRange !== undefined && (isNested || requestDeleteRange.rangeEnd?.join() === "0");
  });
}
