import type { DiskRecord } from "../../../src/lab/oracles/disk-record.ts";
import { SlotOracle } from "../../../src/lab/oracles/protocol/slot-oracle.ts";
import { Trace, type TraceEvent } from "../../../src/lab/trace.ts";
import { genesisOf, type Member, withJoiners } from "../../../src/lab/world/member.ts";
import { Scheduler } from "../../../src/lab/world/scheduler.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CALM, SimulatedNetwork } from "../../../src/lab/world/simulated-network.ts";
import { wiredMembers } from "../../../src/lab/world/wiring.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

const settle = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

/** Members on a reliable network, without clients. Only the test causes faults. */
export class SmallWorld {
  readonly scheduler = new Scheduler();
  readonly crypto = new SystemCrypto();
  readonly random = new SeededRandom(7);
  readonly events: TraceEvent[] = [];
  readonly trace: Trace;
  readonly network: SimulatedNetwork;
  readonly members: readonly Member[];
  /** The node and its disk after each crash, oldest first. */
  readonly crashes: { readonly node: string; readonly disk: DiskRecord }[] = [];
  /** Whether a member that went down comes back at once. */
  restarts = true;
  onDown: (member: Member) => void = () => undefined;

  /** `joiners` is the number of nodes besides the initial members. */
  constructor(count: number, joiners = 0) {
    const { crypto } = this;
    this.trace = new Trace(crypto, () => this.scheduler.nowMs, {
      onEvent: (event) => this.events.push(event),
    });
    const { scheduler, random, trace } = this;
    this.network = new SimulatedNetwork({ scheduler, random: random.fork(), trace }, CALM);
    const genesis = genesisOf(count, false);
    const oracle = new SlotOracle(crypto, () => this.members.map(({ disk }) => disk));
    const everybody = withJoiners(genesis, joiners, false);
    const world = { genesis, scheduler, network: this.network, trace, crypto, oracle, random };
    this.members = Array.from(
      wiredMembers(everybody, {
        ...world,
        clusterId: new Uint8Array(32),
        onDown: (member) => {
          this.onDown(member);
          if (this.restarts) scheduler.after(100, () => member.start());
        },
        onCrash: (node, disk) => this.crashes.push({ node, disk }),
      }),
    );
  }

  member(index: number): Member {
    const member = this.members[index];
    if (member === undefined) throw new Error(`no member ${index}`);
    return member;
  }

  start(): void {
    for (const member of this.members) member.start();
  }

  async run(ms: number, isDone: () => boolean = () => false): Promise<void> {
    await this.scheduler.run(this.scheduler.nowMs + ms, settle, isDone);
  }

  /** Runs until a leader serves. */
  async elect(): Promise<Member> {
    await this.run(10_000, () => this.members.some((member) => member.isServing));
    const leader = this.members.find((member) => member.isServing);
    if (leader === undefined) throw new Error("nobody serves");
    return leader;
  }

  /** Details of the events of a kind, oldest first. */
  details(who: string, kind: string): string[] {
    return this.events
      .filter((event) => event.who === who && event.kind === kind)
      .map(({ detail }) => detail);
  }
}
