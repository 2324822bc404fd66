import { type GroupId, ROOT_GROUP } from "../../base/ids.ts";
import { oneOf, type Shape, TEXT, variants, WHOLE } from "../../base/shape.ts";
import type { ClockEvent } from "./clock-uncertainty.ts";

const PRINCIPAL_CHANGES = ["created", "rotated", "revoked", "expired"] as const;

/** What an audit entry means to a program. Its `detail` is only for people. */
export type Fact =
  | { readonly kind: "principal"; readonly change: (typeof PRINCIPAL_CHANGES)[number]; readonly id: string }
  /** A restored cluster took this admin key from its node files. A later restore recognizes those files by it. */
  | { readonly kind: "installed-key"; readonly keyTag: string }
  | { readonly kind: "leader-lease"; readonly ms: number }
  | { readonly kind: "member-removal"; readonly name: string }
  | { readonly kind: "clock"; readonly group: GroupId; readonly event: ClockEvent };

const SPAN = { fromMs: WHOLE, untilMs: WHOLE };

export const FACT = variants<Fact>({
  principal: { change: oneOf(PRINCIPAL_CHANGES), id: TEXT },
  "installed-key": { keyTag: TEXT },
  "leader-lease": { ms: WHOLE },
  "member-removal": { name: TEXT },
  clock: {
    group: WHOLE as Shape<GroupId>,
    event: variants<ClockEvent>({ stands: { standsMs: WHOLE, clockMs: WHOLE }, resumes: SPAN, leaps: SPAN }),
  },
});

/** How entries were worded up to 0.13.0, which had no field for the fact. A cluster at that version must keep these words. */
const SENTENCES: readonly (readonly [RegExp, (...parts: string[]) => Fact])[] = [
  [/^created ([^,\s]+),/, (id) => ({ kind: "principal", change: "created", id })],
  [/^rotated the key of (.+)/, (id) => ({ kind: "principal", change: "rotated", id })],
  [/^revoked (.+)/, (id) => ({ kind: "principal", change: "revoked", id })],
  [/^removed the expired key (.+)/, (id) => ({ kind: "principal", change: "expired", id })],
  [/^installed the initial admin key (.+)/, (keyTag) => ({ kind: "installed-key", keyTag })],
  [/^set lease to (?:off|(\d+)ms)$/, (ms = "0") => ({ kind: "leader-lease", ms: Number(ms) })],
  [/^began to remove (\S+) /, (name) => ({ kind: "member-removal", name })],
  [
    /^(?:group (\d+): )?the time of changes (stands|resumes|leaps)\b\D*([\d:.TZ-]+)\D+([\d:.TZ-]+)$/,
    clockFact,
  ],
];

/** The fact of an entry that was stored without one, if it has any. */
export function factInText(detail: string): Fact | undefined {
  for (const [pattern, factOf] of SENTENCES) {
    const parts = pattern.exec(detail);
    if (parts !== null) return factOf(...parts.slice(1));
  }
  return undefined;
}

function clockFact(group: string | undefined, kind: string, first: string, second: string): Fact {
  const [fromMs, untilMs] = [Date.parse(first), Date.parse(second)];
  const event: ClockEvent =
    kind === "resumes" || kind === "leaps"
      ? { kind, fromMs, untilMs }
      : { kind: "stands", standsMs: fromMs, clockMs: untilMs };
  return { kind: "clock", group: group === undefined ? ROOT_GROUP : (Number(group) as GroupId), event };
}
