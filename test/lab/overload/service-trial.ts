import type { Client } from "../../../src/client/client.ts";
import { present } from "../../../src/core/base/assert.ts";
import { keyText } from "../../../src/core/kv/key-text.ts";
import { payloadKind } from "../../../src/core/wire/payload.ts";
import { failureOfTrial } from "../../../src/lab/bootstrap-trial.ts";
import { ServiceOracle } from "../../../src/lab/oracles/service.ts";
import { demand } from "../../../src/lab/oracles/violation.ts";
import { FIRST_ADMIN } from "../../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../../src/lab/world/member.ts";
import { payloadName } from "../../../src/lab/world/payload-names.ts";
import type { SeededRun } from "../../../src/lab/world/scheduler.ts";
import { failureOf, SlowCluster } from "../../framework/simulation/slow-cluster.ts";

/**
 * Seeds cycle through these. `loss`: how the leader is lost. `next`: the member that is behind restarts, or the lost leader
 * returns just as its successor goes, so that the old data is at one survivor and the new data at the other.
 */
export const WORST_MOMENTS = [
  { loss: "killed", next: "restart", isOverloaded: false },
  { loss: "frozen", next: "exchange", isOverloaded: false },
  { loss: "cut off", next: "restart", isOverloaded: true },
  { loss: "killed", next: "exchange", isOverloaded: true },
] as const;

const OUTAGE_MS_MAX = 3_000;
/** In virtual ms. The absence outlasts a flush of the state, so that the others may truncate what the member lacks. */
const PHASES = { bootstrap: 3_000, absence: 6_000, returning: 1_000, bareMajority: 500, catchingUp: 30_000 };
const POLL_MS = 50;
const WRITE_PAUSE_MS = 40;
const TIMEOUT_MS = 1_000;
const BURST = { calls: 300, value: new Uint8Array(32_000) };
const KEEPING = {
  tail: { slots: 20, bytes: Number.POSITIVE_INFINITY },
  snapshotPeriod: { slots: 100_000, bytes: Number.POSITIVE_INFINITY },
  windowSlots: 8,
};

/**
 * Fails the leader while another member is far behind, under overload in some seeds. That member's catch-up is blocked
 * until the end, to simulate a large backlog. Writes must continue regardless, and none may be lost.
 */
export class ServiceTrial {
  readonly #cluster: SlowCluster;
  readonly #moment: (typeof WORST_MOMENTS)[number];
  readonly #oracle: ServiceOracle;
  /** The keys whose writes were acknowledged. */
  readonly #written: string[] = [];
  #isCatchUpStalled = false;
  #isOver = false;

  constructor(run: SeededRun) {
    this.#moment = WORST_MOMENTS[(run.seed - 1) % WORST_MOMENTS.length] ?? WORST_MOMENTS[0];
    const isSwallowed = (payload: Uint8Array): boolean =>
      this.#isCatchUpStalled &&
      (payloadKind(payload) === "snapshot" || payloadName(payload) === "message:chosen");
    this.#cluster = new SlowCluster(run, { keeping: KEEPING, isSwallowed });
    this.#oracle = new ServiceOracle(() => this.#cluster.host.nowMs(), OUTAGE_MS_MAX);
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#cluster.play(this.#story()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "service", this.#cluster.trace);
    });
  }

  async #story(): Promise<void> {
    const { host, members, random, network } = this.#cluster;
    await host.sleep(PHASES.bootstrap);
    const client = this.#cluster.client(FIRST_ADMIN, members);
    this.#write(client);
    const behind = random.pick(members.filter(({ isServing }) => !isServing));
    behind.kill();
    await this.#expectService("a follower has left", PHASES.absence);
    this.#isCatchUpStalled = true;
    behind.start();
    if (this.#moment.isOverloaded) this.#overload();
    await this.#expectService("it has returned", random.below(PHASES.returning));

    const lost = this.#leader();
    const lostMs = host.nowMs();
    this.#lose(lost);
    await this.#expectService(`the leader was ${this.#moment.loss}`, PHASES.bareMajority);
    await this.#expectNoOldRead(behind);
    const heal = (): void => {
      network.heal();
      lost.host.resume();
      lost.start();
    };
    if (this.#moment.next === "restart") {
      behind.kill();
      behind.start();
      await this.#expectService("the restart", PHASES.bareMajority);
    } else {
      this.#leader().kill();
      heal();
      // The old leader must re-propose everything written while it was down.
      await this.#expectService("the exchange", PHASES.bareMajority, host.nowMs() - lostMs);
    }

    this.#isCatchUpStalled = false;
    this.#isOver = true;
    heal();
    for (const member of members) member.start();
    for (const member of members) await this.#expectAllWrites(member);
  }

  #leader(): Member {
    const ballotOf = ({ groups }: Member): number => groups[0]?.consensus.view.ballot ?? 0;
    const serving = this.#cluster.members.filter(({ isServing }) => isServing);
    return present(serving.sort((left, right) => ballotOf(right) - ballotOf(left))[0], "a member leads");
  }

  #lose(leader: Member): void {
    const { members, host, network } = this.#cluster;
    if (this.#moment.loss === "killed") return leader.kill();
    if (this.#moment.loss === "frozen") return leader.host.pause();
    for (const { name } of [...members, host]) {
      network.cut(name, leader.name);
      network.cut(leader.name, name);
    }
  }

  /** Waits at least `forMs`, and until a write succeeds after the fault. */
  async #expectService(fault: string, forMs: number, copyingMs = 0): Promise<void> {
    const { host, trace } = this.#cluster;
    trace.add("lab", "fault", fault);
    this.#oracle.onFault(fault, copyingMs);
    for (let leftMs = forMs; leftMs > 0 || !this.#oracle.isServed;) {
      await host.sleep(POLL_MS);
      this.#oracle.check();
      if (this.#oracle.isServed) leftMs -= POLL_MS;
    }
  }

  async #expectNoOldRead(member: Member): Promise<void> {
    const client = this.#cluster.client(FIRST_ADMIN, [member]);
    const failure = await failureOf(client.get("probe/0", { timeoutMs: TIMEOUT_MS }));
    client.close();
    demand(failure !== undefined, "I28 a member with a gap proves no read", () => `${member.name} answered`);
  }

  async #expectAllWrites(member: Member): Promise<void> {
    const client = this.#cluster.client(FIRST_ADMIN, [member]);
    const written = [...this.#written];
    const { items } = await client.range({ prefix: "probe/", timeoutMs: PHASES.catchingUp });
    const keys = new Set(items.map(({ key }) => keyText(key)));
    const lost = written.filter((key) => !keys.has(key));
    demand(
      lost.length === 0,
      "I21 acknowledged writes survive",
      () => `${member.name} lacks ${lost.join(", ")}`,
    );
  }

  /** Writes start at fixed intervals without waiting for earlier ones, so that a timeout cannot hide the end of an outage. */
  #write(client: Client): void {
    const { host } = this.#cluster;
    let count = 0;
    const put = async (key: string, beganMs: number): Promise<void> => {
      if ((await failureOf(client.put(key, "v", { timeoutMs: TIMEOUT_MS }))) !== undefined) return;
      this.#written.push(key);
      this.#oracle.onWritten(beganMs);
    };
    this.#repeat(() => {
      put(`probe/${count++}`, host.nowMs()).catch(this.#cluster.scheduler.fail);
      return host.sleep(WRITE_PAUSE_MS);
    });
  }

  #overload(): void {
    const { host, members } = this.#cluster;
    const hog = this.#cluster.client(FIRST_ADMIN, members);
    for (let index = 0; index < BURST.calls; index++)
      this.#repeat(async () => {
        if ((await failureOf(hog.put("large", BURST.value))) !== undefined) await host.sleep(POLL_MS);
      });
  }

  #repeat(step: () => Promise<void>): void {
    this.#cluster.repeat(step, () => this.#isOver);
  }
}
