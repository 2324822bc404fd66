import type { NodeId } from "../../../core/base/ids.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import { ALARMS_MAX, type Alarm } from "../../../core/wire/alarm.ts";
import { type AlarmsMessage, encodeAlarms } from "../../../core/wire/members/alarm-codec.ts";
import type { NodeBase } from "../replica/context.ts";
import type { PeerLinks } from "./peer-links.ts";
import { SilentMembers } from "./silent-members.ts";

/** Alarm changes within this period are batched, since many groups may raise alarms in quick succession. */
const TELL_MS = 250;

type Context = Pick<NodeBase, "alarms" | "clock" | "log" | "name" | "roster" | "transport">;
type Links = Pick<PeerLinks, "linkTo" | "memberOf">;

/**
 * Lets every member show the alarms of all. A member sends its whole list to each other member when the list changes, and
 * again over each new link. A list counts only while the link that brought it is up, so a member that has restarted or
 * left leaves no alarm behind. The lists bypass the log, because they matter most when the log cannot be written.
 *
 * Nothing but the display depends on them.
 */
export class ClusterAlarms {
  readonly silent: SilentMembers;
  readonly #context: Context;
  readonly #links: Links;
  readonly #heard = new Map<NodeId, AlarmsMessage & { readonly link: LinkId }>();
  readonly #told = new Map<NodeId, { readonly alarms: readonly Alarm[]; readonly link: LinkId }>();
  #sequence = 0;
  #dueMs = 0;

  constructor(context: Context, links: Links) {
    this.#context = context;
    this.#links = links;
    this.silent = new SilentMembers(context, links);
  }

  /** Local alarms come first. */
  get all(): readonly Alarm[] {
    const own = this.#context.alarms.shown;
    const silent = this.silent.alarms;
    if (this.#heard.size === 0 && silent.length === 0) return own;
    return [...own, ...silent, ...[...this.#heard.values()].flatMap(({ alarms }) => alarms)].slice(
      0,
      ALARMS_MAX,
    );
  }

  onHeard(from: NodeId, link: LinkId, { sequence, alarms }: AlarmsMessage): void {
    const last = this.#heard.get(from);
    if (last !== undefined && this.#links.memberOf(last.link) === from && last.sequence > sequence) return;
    const member = this.#context.roster.nameOf(from);
    this.#heard.set(from, { link, sequence, alarms: alarms.map((alarm) => ({ ...alarm, member })) });
  }

  tick(nowMs: number): void {
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + TELL_MS;
    this.silent.tick(nowMs);
    for (const known of [this.#heard, this.#told])
      for (const [id, { link }] of known) if (this.#links.memberOf(link) !== id) known.delete(id);
    for (const { id } of this.#context.roster.members) this.#tell(id);
  }

  #tell(member: NodeId): void {
    const alarms = this.#context.alarms.shown;
    const [link, told] = [this.#links.linkTo(member), this.#told.get(member)];
    const isKnown = told === undefined ? alarms.length === 0 : told.alarms === alarms && told.link === link;
    if (link === undefined || isKnown) return;
    const message = encodeAlarms({ sequence: ++this.#sequence, alarms });
    if (this.#context.transport.sendMessage(link, message)) this.#told.set(member, { alarms, link });
  }
}
