import type { GroupId } from "../../core/base/ids.ts";
import type { Timer } from "../../core/base/seams.ts";
import { isInUse } from "../../core/kv/shards/map.ts";
import type { Member } from "../world/member.ts";
import type { SeededRandom } from "../world/seeded-random.ts";
import type { ShardedCluster } from "./cluster.ts";

type Range = readonly [minMs: number, maxMs: number];

const FIRST_MS: Range = [3000, 7000];
const PAUSE_MS: Range = [15_000, 25_000];
const OUTAGE_MS: Range = [1500, 4000];
const ELECTION_EVERY_MS: Range = [300, 700];
const ELECTIONS = 10;

/**
 * A network fault hits all groups of a link alike. This one drops only the root group's messages: first to all nodes, and then to
 * a minority. The other groups keep changing their leaders, among nodes that disagree about the map and the time.
 */
export class RootOutage {
  readonly #cluster: ShardedCluster;
  readonly #random: SeededRandom;
  readonly #stand: (group: GroupId, member: Member) => void;
  #next: Timer | undefined;

  /** `stand` makes a member campaign in a group. */
  constructor(
    cluster: ShardedCluster,
    random: SeededRandom,
    stand: (group: GroupId, member: Member) => void,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#stand = stand;
  }

  start(afterMs = FIRST_MS): void {
    this.#after(afterMs, () => {
      const { present: nodes, trace } = this.#cluster;
      const minority = Array.from({ length: Math.floor((nodes.length - 1) / 2) }, () =>
        this.#random.pick(nodes),
      );
      trace.count("fault:root-outage");
      this.#deafen(nodes);
      this.#after(OUTAGE_MS, () => {
        this.#deafen(minority);
        this.#elect(ELECTIONS);
      });
    });
  }

  stop(): void {
    this.#next?.cancel();
    this.#deafen([]);
  }

  #elect(left: number): void {
    if (left === 0) {
      this.#deafen([]);
      return this.start(PAUSE_MS);
    }
    const { ledger, members } = this.#cluster;
    const groups = ledger.map.groups.filter(({ id, isLost }) => !isLost && isInUse(ledger.map, id));
    if (groups.length > 0) {
      const group = this.#random.pick(groups);
      this.#stand(group.id, this.#random.pick(members.filter(({ id }) => group.members.includes(id))));
    }
    this.#after(ELECTION_EVERY_MS, () => this.#elect(left - 1));
  }

  #deafen(deaf: readonly Member[]): void {
    this.#cluster.trace.add("net", "deaf-to-root", deaf.map(({ name }) => name).join(" "));
    for (const member of this.#cluster.members) member.isDeafToRoot = deaf.includes(member);
  }

  #after(ms: Range, action: () => void): void {
    this.#next = this.#cluster.scheduler.after(this.#random.between(...ms), action);
  }
}
