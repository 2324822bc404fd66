import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { servingLeader } from "../../framework/clusters/leader.ts";
import { onPackagedCluster, PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { type Faults, FLAG, runCheck, whole } from "../../framework/long-check.ts";

const USAGE = `npm run check -- http-locks [--acquisitions 200] [--faults 20]

HTTP clients compete for one lock while leaders are killed and nodes are frozen. Each client abandons a
request after 0.5 s, and repeats it with the same lease at a random node. The check fails if two clients
hold the lock at once, or if a holder finds that it has lost the lock.

${PLAIN_USAGE}`;

const CLIENTS = 3;
const LOCK = "/v1/locks/job";
const TIMEOUT_MS = 500;
/** Some holds are long enough for an abandoned request to resume. */
const HOLDS_MS = [0, 0, 20, 50, 100, 1_500];
const FREEZE_MS = 1_500;
const RECOVERY_MS = 1_000;
/** The check fails if a client gets no final response for this long. */
const STALL_MS = 120_000;

interface Response {
  readonly status: number;
  readonly json: { readonly id?: number; readonly fencing_token?: number | null };
}

class Contest {
  acquisitions = 0;
  abandoned = 0;
  isOver = false;
  readonly failures: string[] = [];
  readonly #urls: readonly string[];
  readonly #headers: Readonly<Record<string, string>>;
  readonly #holders = new Set<number | undefined>();

  constructor(cluster: DevCluster) {
    const key = cluster.keyFile && readFileSync(cluster.keyFile, "utf8").trim();
    this.#urls = cluster.urls();
    this.#headers = { "Content-Type": "application/json", ...(key && { Authorization: `Bearer ${key}` }) };
  }

  /** The lease outlasts the check, so only a release may end a hold. */
  async compete(): Promise<void> {
    const lease = (await this.#ask("POST", "/v1/leases", { ttl: "24h" })).json.id;
    while (!this.isOver) {
      const { status, json } = await this.#ask("POST", LOCK, { lease, wait: "30s" });
      if (status === 200) await this.#hold(lease, json.fencing_token);
      // A node may learn too late that an earlier request was abandoned. That costs a waiter only its position.
      else if (status !== 404) throw new Error(`an acquisition returned ${status}`);
    }
    await this.#ask("DELETE", `/v1/leases/${lease}`);
  }

  async #hold(lease: number | undefined, token: Response["json"]["fencing_token"]): Promise<void> {
    this.acquisitions++;
    if (this.#holders.add(lease).size > 1)
      this.failures.push(`the leases ${[...this.#holders]} held the lock at once`);
    await sleep(HOLDS_MS[randomInt(HOLDS_MS.length)]);
    const { json } = await this.#ask("GET", LOCK);
    if (json.fencing_token !== token) this.failures.push(`lease ${lease} lost the lock with token ${token}`);
    this.#holders.delete(lease);
    await this.#ask("DELETE", `${LOCK}?lease=${lease}&fencing_token=${token}`);
  }

  /** Repeats a request until its response is final. */
  async #ask(method: string, path: string, body?: object): Promise<Response> {
    for (const endMs = performance.now() + STALL_MS; performance.now() < endMs; await sleep(10)) {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      try {
        const request = {
          method,
          headers: this.#headers,
          signal,
          ...(body && { body: JSON.stringify(body) }),
        };
        const response = await fetch(`${this.#urls[randomInt(this.#urls.length)]}${path}`, request);
        const { status } = response;
        const json = (await response.json()) as Response["json"];
        if (status < 500 && status !== 409 && status !== 429) return { status, json };
      } catch {
        if (signal.aborted) this.abandoned++;
      }
    }
    throw new Error(`${method} ${path} got no final response`);
  }
}

/** In turn, kills the leader, freezes the leader, and freezes a follower. */
async function injectFault(cluster: DevCluster, index: number): Promise<void> {
  const leader = await servingLeader(cluster);
  const follower = cluster.list().find(({ id }) => id !== leader)?.id ?? leader;
  if (index % 3 === 0) {
    await cluster.kill(leader);
    await cluster.restart(leader);
  } else {
    const frozen = index % 3 === 1 ? leader : follower;
    cluster.pause(frozen);
    await sleep(FREEZE_MS);
    cluster.resume(frozen);
  }
  await sleep(RECOVERY_MS);
}

async function check(cluster: DevCluster, wanted: { acquisitions: number; faults: number }): Promise<Faults> {
  const contest = new Contest(cluster);
  const clients = Array.from({ length: CLIENTS }, () =>
    contest.compete().catch((error: unknown) => contest.failures.push(String(error))),
  );
  let faults = 0;
  const isDone = (): boolean => faults >= wanted.faults && contest.acquisitions >= wanted.acquisitions;
  while (!isDone() && contest.failures.length === 0) await injectFault(cluster, faults++);
  contest.isOver = true;
  await Promise.all(clients);
  console.log(
    `${contest.acquisitions} acquisitions, ${faults} faults, ${contest.abandoned} abandoned requests`,
  );
  return contest.failures;
}

const options = { plain: FLAG, acquisitions: whole(200), faults: whole(20) };
await runCheck({ usage: USAGE, options }, ({ plain, ...wanted }) =>
  onPackagedCluster({ name: "http-locks", nodes: 3, plain }, (cluster) => check(cluster, wanted)),
);
