// A second check of the torture's history. It imports nothing of kvd, and searches in another way than the lab's
// checker, so that one mistake cannot blind both. It knows values and versions, but no revisions.

/** One line of the file that `--history` writes. */
interface Line {
  readonly op: "put" | "delete" | "get";
  readonly k: string;
  readonly v?: string;
  /** Null when the outcome stayed unknown. */
  readonly ok: boolean | null;
  readonly out: { readonly version?: number; readonly deleted?: boolean; readonly record?: Register };
  readonly t0: number;
  readonly t1: number;
}

interface Register {
  readonly tag: string | undefined;
  readonly version: number;
}

const EMPTY: Register = { tag: undefined, version: 0 };

/** The keys whose requests are not linearizable. The lines must be in the order of their calls. */
export function unexplainedKeys(lines: readonly string[]): readonly string[] {
  const byKey = new Map<string, Line[]>();
  for (const text of lines) {
    const line = JSON.parse(text) as Line;
    if (line.ok !== false) byKey.set(line.k, [...(byKey.get(line.k) ?? []), line]);
  }
  return [...byKey].filter(([, left]) => !hasOrder(EMPTY, left, new Set())).map(([key]) => key);
}

/** Tries as the next effect each request that began before the first answer among those that are left. */
function hasOrder(register: Register, left: readonly Line[], tried: Set<string>): boolean {
  const firstAnswer = Math.min(...left.filter(({ ok }) => ok).map(({ t1 }) => t1));
  if (firstAnswer === Number.POSITIVE_INFINITY) return true;
  const candidates = left.filter(({ t0 }) => t0 < firstAnswer);
  const place = `${register.tag} ${register.version} ${candidates.map(({ t0 }) => t0)}`;
  if (tried.has(place)) return false;
  tried.add(place);
  // A read that fits changes nothing, so no other candidate needs a try.
  const read = candidates.find((line) => line.op === "get" && after(register, line) !== undefined);
  return (read === undefined ? candidates : [read]).some((line) => {
    const next = after(register, line);
    return (
      next !== undefined &&
      hasOrder(
        next,
        left.filter((other) => other !== line),
        tried,
      )
    );
  });
}

/** Undefined when the request cannot have got its answer from this register. */
function after(register: Register, { op, v, ok, out }: Line): Register | undefined {
  const { tag, version } = register;
  if (op === "put") return ok && out.version !== version + 1 ? undefined : { tag: v, version: version + 1 };
  if (op === "delete") return ok && out.deleted !== version > 0 ? undefined : EMPTY;
  const seen = out.record ?? EMPTY;
  return seen.tag === tag && seen.version === version ? register : undefined;
}
