import { type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { DownReason, LinkId } from "../../../core/transport/service.ts";
import { ALARM_KINDS, type Alarm } from "../../../core/wire/alarm.ts";
import type { NodeBase } from "../replica/context.ts";
import type { PeerLinks } from "./peer-links.ts";

/** Counted from the timeout of the link. It outlasts the brief freeze for a volume snapshot. */
const SILENT_MS = 10_000;

type Context = Pick<NodeBase, "clock" | "log" | "name" | "roster">;
type Links = Pick<PeerLinks, "linkTo" | "memberOf">;

/**
 * Raises an alarm on behalf of a member that cannot raise one, because a frozen file system blocks its whole process. A member
 * that stops closes its links, and the host of one that crashed refuses packets. Only silence without either is reported.
 */
export class SilentMembers {
  readonly #context: Context;
  readonly #links: Links;
  readonly #silent = new Map<NodeId, { readonly sinceMs: number; alarm?: Alarm }>();

  constructor(context: Context, links: Links) {
    this.#context = context;
    this.#links = links;
  }

  /** They belong to the silent members, so they do not affect this node's health. */
  get alarms(): readonly Alarm[] {
    return [...this.#silent.values()].flatMap(({ alarm }) => alarm ?? []);
  }

  /** Call while the link is still assigned to its member. */
  onDown(link: LinkId, reason: DownReason): void {
    const id = this.#links.memberOf(link);
    if (id !== undefined && reason === "silent")
      this.#silent.set(id, { sinceMs: this.#context.clock.nowMs() });
    if (reason === "refused" || reason === "hint") this.onExplained(link);
  }

  /** Call when a connection attempt has shown another cause, such as a closed port. */
  onExplained(link: LinkId): void {
    const id = this.#links.memberOf(link);
    if (id !== undefined) this.#silent.delete(id);
  }

  tick(nowMs: number): void {
    for (const [id, silence] of this.#silent) {
      if (this.#links.linkTo(id) !== undefined || this.#context.roster.isRemoved(id)) this.#silent.delete(id);
      else if (nowMs - silence.sinceMs >= SILENT_MS) silence.alarm ??= this.#raise(id);
    }
  }

  #raise(id: NodeId): Alarm {
    const { name, roster, log } = this.#context;
    const [kind, member] = ["unresponsive", roster.nameOf(id)] as const;
    const text = `${member} stopped responding to ${name} without shutting down: its file system or process may be frozen, or its host or network may be down`;
    log("warning", "alarm", { text, kind });
    return { kind, member, group: ROOT_GROUP, severity: ALARM_KINDS[kind], text };
  }
}
