// A member is *degraded* if its disk, its process or its own link has been much slower than those of the others for a while. The
// thresholds are far above those for a leadership transfer, so that brief load raises no warning. Distance alone does not count.

import type { Answered, Finding } from "./findings.ts";
import { linkOf } from "./poll.ts";

const DEGRADED_FACTOR = 10;
const DEGRADED_MS_MIN = 50;
const DEGRADED_LOSS_MIN = 0.1;
/** The loss of a quiet link may be old, so it counts only while it delays some exchanges. */
const LOSSY_MS_MIN = 5;

export interface Degradation {
  readonly name: string;
  readonly cause: keyof typeof REMEDIES;
  /** A phrase that follows the member's name, with measurements. */
  readonly text: string;
}

const REMEDIES = {
  disk: "iostat -x 1 shows other load on the disk; kvadm doctor --data-dir DIR measures it",
  processor: "vmstat 1; look for other load, a CPU quota, swapping, or a disk that blocks the process",
  loss: "ip -s link shows errors and drops; check its cable, its switch port and rate limits, and run mtr to another member",
  bandwidth: "check the speed of its interface (ethtool), rate limits (tc qdisc), and other traffic",
  delay: "ping and mtr to another member; check whether its link is overloaded",
  mtu: "ping -M do -s 1172 to another member; its link needs an MTU of at least 1228 bytes",
};

/** From the members' own surveys. An idle cluster has none. */
export function degradedMembers(members: readonly Answered[]): readonly Degradation[] {
  const measured = members.filter(({ status }) => status.leading?.costs !== undefined);
  return measured.flatMap((member) => {
    const others = measured.filter((other) => other !== member);
    const found = degradedMachine(member, others) ?? degradedLink(member, others);
    return found === undefined ? [] : [{ name: member.name, ...found }];
  });
}

export function degradationFinding(
  { name, cause, text }: Degradation,
  members: readonly Answered[],
): Finding {
  const own = members.find((member) => member.name === name)?.status;
  const mustStay = own?.role === "leader" && own.leading?.policy.movesForSpeed === false;
  const handOver = mustStay
    ? "kvadm failover, because speed-moves is off and leadership is not transferred automatically; "
    : "";
  return {
    severity: "warning",
    subject: name,
    evidence: `it ${text}`,
    consequence:
      "latency is higher for its own clients, and for all writes while it is the leader or another member is down",
    remedy: `${handOver}on its host: ${REMEDIES[cause]}`,
  };
}

function degradedMachine(
  member: Answered,
  others: readonly Answered[],
): Omit<Degradation, "name"> | undefined {
  const outlier = (metric: "diskMs" | "lateMs"): string | undefined => {
    const [own = 0, ...theirs] = [member, ...others].map(
      ({ status }) => status.leading?.costs?.[metric] ?? 0,
    );
    // A disk of 0 ms has not been measured.
    const usual = median(theirs.filter((ms) => metric === "lateMs" || ms > 0));
    return own >= Math.max(DEGRADED_MS_MIN, DEGRADED_FACTOR * usual) ? own.toFixed(0) : undefined;
  };
  // A CPU-starved process also learns late that a commit has ended.
  const [late, disk] = [outlier("lateMs"), outlier("diskMs")];
  if (late !== undefined && !member.status.leading?.costs?.isBusy)
    return { cause: "processor", text: `is short of CPU (it runs ${late} ms late)` };
  return disk === undefined || late !== undefined
    ? undefined
    : { cause: "disk", text: `has a slow disk (a commit takes ${disk} ms)` };
}

/** Only a healthy path between two others shows which end of a bad path is at fault. */
function degradedLink(member: Answered, others: readonly Answered[]): Omit<Degradation, "name"> | undefined {
  const own = others.flatMap((other) => pathBetween(member, other));
  const theirs = others.flatMap((one, at) => others.slice(0, at).flatMap((other) => pathBetween(one, other)));
  const least = (metric: "delayMs" | "queueMs" | "loss", paths = own): number =>
    Math.min(...paths.map((path) => path[metric]));
  const [delayMs, loss] = [least("delayMs"), least("loss")];
  if (own.length < 2) return undefined;
  const isQueueing =
    Math.min(delayMs, least("queueMs")) >= DEGRADED_MS_MIN &&
    delayMs >= DEGRADED_FACTOR * least("delayMs", theirs);
  // A low-bandwidth link drops packets too, but only from a full queue.
  if (isQueueing && !member.status.leading?.costs?.isBusy)
    return {
      cause: "bandwidth",
      text: `has a low-bandwidth or overloaded link (messages wait ${delayMs.toFixed(0)} ms)`,
    };
  if (own.every(({ worstDelayMs }) => worstDelayMs < LOSSY_MS_MIN)) return undefined;
  return loss >= Math.max(DEGRADED_LOSS_MIN, DEGRADED_FACTOR * least("loss", theirs))
    ? lossyLink(loss)
    : undefined;
}

export function lossyLink(share: number): Omit<Degradation, "name"> {
  return { cause: "loss", text: `has a lossy link (${(100 * share).toFixed(0)} % packet loss)` };
}

/** Empty unless both ends have measurements. Uses the lower delay, because a pause at one end inflates the other's. */
function pathBetween(one: Answered, other: Answered) {
  const there = one.status.leading?.costs?.paths.find(({ to }) => to === other.status.id);
  const back = other.status.leading?.costs?.paths.find(({ to }) => to === one.status.id);
  if (there === undefined || back === undefined) return [];
  const allowedMs = 2 * Math.max(there.distanceMs, back.distanceMs);
  const rttMs = Math.max(linkOf(one, other.name)?.rttMs ?? 0, linkOf(other, one.name)?.rttMs ?? 0);
  return [
    {
      delayMs: Math.min(there.exchangeMs, back.exchangeMs) - allowedMs,
      worstDelayMs: Math.max(there.exchangeMs, back.exchangeMs) - allowedMs,
      queueMs: rttMs - allowedMs,
      loss: Math.max(there.loss, back.loss),
    },
  ];
}

function median(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[values.length >> 1] ?? Number.POSITIVE_INFINITY;
}
