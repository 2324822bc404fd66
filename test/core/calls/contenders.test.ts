// The property: a lock has one holder, who keeps it until its own release, whichever interfaces contend. Requests arrive late,
// stall inside the gateway, and run on after their client has abandoned and repeated them.

import t, { type Test } from "tap";
import { bytesOf } from "../../../src/client/arguments/key-bytes.ts";
import { text } from "../../../src/client/text.ts";
import { GatewayMemory } from "../../../src/core/admission/gateway-memory.ts";
import { BOUNDS } from "../../../src/core/base/bounds.ts";
import { pause } from "../../../src/core/calls/pause.ts";
import { electionService } from "../../../src/gateway/etcd/services/election-service.ts";
import { lockService } from "../../../src/gateway/etcd/services/lock-service.ts";
import { type HttpRequest, handlerOf } from "../../../src/lab/apis/http-requests.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { callOf } from "../../framework/etcd/etcd-call.ts";
import { KeyedCluster } from "../../framework/simulation/keyed-cluster.ts";

/** Together they catch the mutants of `checks/mutants/lock-mutants.ts`. No single seed catches them all. */
const SEEDS = (process.env["LOCK_SEEDS"] ?? "1,2,3").split(",").map(Number);
const ROUNDS = 5;
const PATIENCE_MS = 60;
const DELAYS_MS = [0, 0, 10, 150, 250];
const name = bytesOf("job");
const params = { "*": "job" };

/** Acquires the lock, and returns its key and how to release it. */
type Acquire = (leaseId: number) => Promise<{ key: string; release: () => Promise<unknown> }>;

async function setUp(t: Test, seed: number) {
  const cluster = new KeyedCluster({}, { isPlain: true, seed });
  const client = cluster.admin;
  t.teardown(() => client.close());
  await cluster.ended(client.advanceRevision(1));
  const random = new SeededRandom(seed);
  const { timers } = cluster.seams();
  const sleep = (ms: number) => pause(timers, ms);
  const gateways = [0, 1, 2].map((index) => {
    const gateway = cluster.gateway(index);
    return {
      ...gateway,
      crypto: new SystemCrypto(),
      bounds: BOUNDS,
      services: {},
      memory: new GatewayMemory(),
      resets: new Set<() => void>(),
    };
  });
  type Gateway = (typeof gateways)[number];

  /** Holds back one direction of a gateway's stream. */
  async function stall(): Promise<void> {
    const gatewayEnd = random.pick(cluster.gatewayStreams);
    const end = random.pick([gatewayEnd, gatewayEnd.other]);
    Object.assign(end, { flush() {} });
    await sleep(random.pick([10, 100]));
    Reflect.deleteProperty(end, "flush");
    end.flush();
  }

  /** Repeats a request until one attempt is answered in time. The gateway learns late that an attempt was abandoned. */
  async function repeated<Answer>(
    send: (gateway: Gateway, closed: AbortSignal) => Promise<Answer | undefined>,
  ) {
    for (;;) {
      const [closed, gateway] = [new AbortController(), random.pick(gateways)];
      const answer = sleep(random.pick(DELAYS_MS))
        .then(() => send(gateway, closed.signal))
        .catch(() => undefined);
      const answered = await Promise.race([answer, sleep(PATIENCE_MS)]);
      void sleep(answered ? 0 : random.pick(DELAYS_MS)).then(() => closed.abort());
      if (answered) return answered;
    }
  }

  const http = (request: HttpRequest, final: readonly number[]) =>
    repeated(async (gateway, closed) => {
      for await (const { status, text } of handlerOf(request, "client")(gateway, closed))
        if (final.includes(status)) return { status, body: JSON.parse(text) };
      return undefined;
    });
  const overHttp =
    (identity: (token: number) => Pick<HttpRequest, "query" | "headers">): Acquire =>
    async (lease) => {
      const { body } = await http(
        { route: "POST /v1/locks/*", params, body: { lease, wait: "40ms" } },
        [200],
      );
      const { query, headers = {} } = identity(body.fencing_token);
      const release = () =>
        http({ route: "DELETE /v1/locks/*", params, headers, query: { lease, ...query } }, [200, 404]);
      return { key: body.key, release };
    };
  const call = ({ port }: Gateway, signal: AbortSignal) => ({ ...callOf(port), signal });
  const interfaces: Record<string, Acquire> = {
    "HTTP with a token": overHttp((token) => ({ query: { fencing_token: token } })),
    "HTTP with an idempotency key": overHttp((token) => ({ headers: { "idempotency-key": `${token}` } })),
    async Lock(id) {
      const request = { name, lease: BigInt(id) };
      const { key = name } = await repeated((at, closed) => lockService(at).Lock(request, call(at, closed)));
      return {
        key: text(key),
        release: () => repeated((at, closed) => lockService(at).Unlock({ key }, call(at, closed))),
      };
    },
    async Campaign(id) {
      const request = { name, lease: BigInt(id), value: name };
      const { leader } = await repeated((at, closed) =>
        electionService(at).Campaign(request, call(at, closed)),
      );
      const resign = { leader } as never;
      return {
        key: text(leader?.key ?? name),
        release: () => repeated((at, closed) => electionService(at).Resign(resign, call(at, closed))),
      };
    },
    async library() {
      const lock = await client.lock("job", { ttlMs: 600_000 });
      return { key: text(lock.key), release: () => lock.release() };
    },
    /** As Go's mutex does: it writes the key, and waits until no older one is left. */
    async etcdctl(leaseId) {
      const key = `job/${leaseId.toString(16)}`;
      const { revision } = await client.put(key, "", { leaseId });
      while (
        (await client.range({ prefix: "job/" })).items.some(({ record }) => record.createRevision < revision)
      )
        await sleep(40);
      return { key, release: () => client.delete(key) };
    },
  };
  return { cluster, client, random, sleep, stall, interfaces };
}

t.setTimeout(0);

for (const seed of SEEDS)
  t.test(`a lock has one holder, who keeps it until its release: seed ${seed}`, async (t) => {
    const { cluster, client, random, sleep, stall, interfaces } = await setUp(t, seed);
    const wrong: string[] = [];
    const holders = new Set<string>();
    let isOver = false;
    async function contend(who: string, acquire: Acquire): Promise<void> {
      const { leaseId } = await client.grantLease({ ttlMs: 3_600_000 });
      for (let round = 0; round < ROUNDS; round++) {
        const { key, release } = await acquire(leaseId);
        if (holders.add(who).size > 1) wrong.push(`${[...holders].join(" and ")} hold the lock`);
        await sleep(random.pick([0, 300, 300]));
        const { holder } = await client.lockHolder("job");
        if (holder === undefined || text(holder.key) !== key) wrong.push(`${who} has lost ${key}`);
        holders.delete(who);
        await release();
      }
      await client.revokeLease(leaseId);
    }
    const story = async () => {
      // A contender that is alone gets the lock again before its late requests arrive.
      for (const [who, acquire] of Object.entries(interfaces)) await contend(who, acquire);
      await Promise.all(Object.entries(interfaces).map(([who, acquire]) => contend(who, acquire)));
      isOver = true;
    };
    const contending = story();
    void (async () => {
      while (!isOver) await stall();
    })();
    await cluster.runFor(300_000, () => isOver);
    t.same(wrong, []);
    t.ok(isOver, "every contender gets the lock");
    await cluster.ended(contending);
  });
