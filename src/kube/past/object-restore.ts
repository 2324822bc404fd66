import { present } from "../../base/assert.ts";
import { compareBytes } from "../../base/bytes.ts";
import { bytesOf, keyAfter } from "../../client/arguments/key-bytes.ts";
import { misuse } from "../../client/arguments/misuse.ts";
import type { RestoreOptions } from "../../client/options.ts";
import type { Restore } from "../../client/past/restore.ts";
import type { RestoreStep } from "../../client/replies.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { shownKey } from "../../kv/key-text.ts";
import { textOf } from "../../text/word-bytes.ts";
import { isPlainDefaultAccount, manifestOf } from "../objects/manifest.ts";
import { fullLabelOf, type ObjectName, pathOf } from "../objects/names.ts";
import { storedText, visible } from "../objects/object-text.ts";
import { isSecret, isTerminating, objectIn } from "../objects/stored-object.ts";
import { type Candidate, hasController, REASONS } from "./candidate.ts";
import { choose, type Wish } from "./choice.ts";
import { HELD_BYTES_MAX, packed, roundsOf } from "./ownership.ts";
import { keyOf, nameOf, type Registry } from "./registry.ts";
import { warningsOf } from "./warnings.ts";

const NAMED_OBJECTS_MAX = 10;

export type RestoreWish = Wish & Pick<RestoreOptions, "from" | "seen">;

/** A restore of Kubernetes' keys, narrowed to one object with all that belongs to it. */
export interface ObjectPlan {
  readonly wish: RestoreWish;
  readonly restore: Restore;
  /** The objects to put back, in order. */
  readonly puts: readonly Candidate[];
  /** The same objects, divided as they are written. */
  readonly rounds: readonly (readonly Candidate[])[];
  readonly left: readonly Candidate[];
  readonly warnings: readonly string[];
  /** Whether something keeps the target itself from coming back. */
  readonly isBlocked: boolean;
}

/** Changes nothing. Throws `bad_request` if the target did not exist at `from`, or was already terminating. */
export async function planObjects(registry: Registry, wish: RestoreWish): Promise<ObjectPlan> {
  const { client, root, signal } = registry;
  const { target, from, seen } = wish;
  const states = { from, ...(seen !== undefined && { seen }) };
  const onProgress = (key: Uint8Array): void => registry.onProgress(undefined, `comparing ${shownKey(key)}`);
  const restore = await client.restore({ prefix: root, ...states, keepNew: true, signal, onProgress });
  const old = await oldRecord(registry, wish, restore);
  if (old === undefined || isTerminating(objectIn(old))) {
    const problem = old
      ? "was already being deleted then;"
      : "did not exist then; check its name and namespace, or";
    throw misuse(
      `${visible(fullLabelOf(target))} ${problem} name a time before its deletion with --at, and a backup with --from if the history is too short`,
    );
  }
  const chosen = await choose(registry, restore.steps(), wish);
  const rounds = roundsOf(chosen.filter(({ reason }) => reason === undefined));
  const puts = rounds.flat();
  const left = chosen.filter(({ reason }) => reason !== undefined);
  const isBlocked =
    puts.length === 0 && left.some(({ name, fate }) => fate !== "changed" && pathOf(name) === pathOf(target));
  return { wish, restore, puts, rounds, left, warnings: await warningsOf(registry, puts, wish), isBlocked };
}

async function oldRecord(
  registry: Registry,
  { target, from }: RestoreWish,
  restore: Restore,
): Promise<KeyRecord | undefined> {
  const { client, signal } = registry;
  const key = keyOf(registry, target);
  for await (const { before } of await client.diff({ key, from: restore.from ?? from, signal }))
    return before;
  return (await client.get(key, { signal })).record;
}

/** Shortens a plan to a few objects for each kind and outcome, or to one object if Kubernetes recreates them itself. */
export function firstOfEachKind(candidates: readonly Candidate[]): readonly Candidate[] {
  const counts = new Map<string, number>();
  return candidates.filter(({ name, fate, reason }) => {
    const group = `${name.folder} ${reason ?? fate}`;
    const count = (counts.get(group) ?? 0) + 1;
    counts.set(group, count);
    return count <= (reason === "remade" ? 1 : NAMED_OBJECTS_MAX);
  });
}

/** Writes the stored bytes. In the result, the objects that have changed since the plan are among those left. */
export async function applyObjects(
  registry: Registry,
  plan: ObjectPlan,
): Promise<Pick<ObjectPlan, "puts" | "left">> {
  const changed = new Set<string>();
  for await (const steps of roundsWithValues(registry, plan)) {
    registry.signal.throwIfAborted();
    for await (const step of plan.restore.apply(steps))
      if (step.action === "leave") changed.add(pathOf(nameIn(registry, step)));
  }
  const hasChanged = ({ name }: Candidate): boolean => changed.has(pathOf(name));
  const late = plan.puts
    .filter(hasChanged)
    .map((one): Candidate => ({ ...one, reason: "changed", fields: [] }));
  return { puts: plan.puts.filter((one) => !hasChanged(one)), left: [...late, ...plan.left] };
}

/** A document of YAML for each object. They get new uids, so the objects that a controller owns are left to it. */
export async function* manifestsOf(
  registry: Registry,
  plan: ObjectPlan,
  showsSecrets: boolean,
): AsyncGenerator<string> {
  const leave = (name: ObjectName, why: string): void =>
    registry.onNote(`${visible(fullLabelOf(name))} is left out: ${why}`);
  for (const warning of plan.warnings) registry.onNote(warning);
  for (const { name, reason } of plan.left) if (reason && reason !== "remade") leave(name, REASONS[reason]);
  if (plan.puts.length === 0) registry.onNote("there is nothing to restore, and so no manifest");
  for await (const steps of roundsWithValues(registry, plan))
    for (const step of steps) {
      const name = nameIn(registry, step);
      const object = objectIn(step.difference.before);
      if (object === undefined) leave(name, "kvd cannot read its value");
      else if (hasController(object) && pathOf(name) !== pathOf(plan.wish.target))
        leave(name, "a controller owns it");
      else if (isSecret(object) && !showsSecrets) leave(name, "a Secret needs --show-secrets");
      else if (!isPlainDefaultAccount(object))
        yield `---\n${storedText({ object: manifestOf(object) }, { showsSecrets })}\n`;
    }
}

function nameIn(registry: Registry, { difference }: RestoreStep): ObjectName {
  return present(nameOf(registry, difference.key), "a planned key names an object");
}

/** Reads the values again, for as many rounds at a time as fit into memory. */
async function* roundsWithValues(
  registry: Registry,
  plan: ObjectPlan,
): AsyncGenerator<readonly RestoreStep[]> {
  const weightOf = (round: readonly Candidate[]): number => round.reduce((sum, { bytes }) => sum + bytes, 0);
  const total = plan.puts.length;
  let done = 0;
  for (const rounds of packed(plan.rounds, weightOf, HELD_BYTES_MAX)) {
    const keys = rounds.map((round) => round.map(({ name }) => keyOf(registry, name)));
    const steps = new Map<string, RestoreStep>();
    for (const names of neighboursIn(rounds.flat(), plan.wish))
      for await (const [key, step] of stepsOf(registry, plan, names)) steps.set(key, step);
    for (const round of keys) {
      registry.onProgress(done / total, `${done} of ${total} objects`);
      yield round.map((key) => present(steps.get(key), "two fixed states always differ in the same keys"));
      done += round.length;
    }
  }
}

/** The objects that one read covers. The history is read by folder, which skips the keys in between; a backup cannot skip. */
function neighboursIn(
  candidates: readonly Candidate[],
  { from }: RestoreWish,
): readonly (readonly ObjectName[])[] {
  const names = candidates.map(({ name }) => name);
  if (typeof from === "function") return [names];
  const folders = new Set(names.map(({ folder }) => folder));
  return [...folders].map((folder) => names.filter((name) => name.folder === folder));
}

async function* stepsOf(
  registry: Registry,
  { wish, restore }: ObjectPlan,
  names: readonly ObjectName[],
): AsyncGenerator<readonly [string, RestoreStep]> {
  const { client, signal } = registry;
  const keys = new Set(names.map((name) => keyOf(registry, name)));
  const ascending = [...keys].map((key) => bytesOf(key)).sort(compareBytes);
  const start = present(ascending[0], "no round is empty");
  const end = keyAfter(ascending.at(-1) ?? start);
  const diff = await client.diff({ start, end, from: restore.from ?? wish.from, to: restore.seen, signal });
  // A view would keep the whole page of its value in memory.
  const copy = (record: KeyRecord | undefined) =>
    record && { ...record, value: new Uint8Array(record.value) };
  for await (const found of diff) {
    const key = textOf(found.key) ?? "";
    if (!keys.delete(key)) continue;
    const difference = { ...found, key: bytesOf(key), before: copy(found.before), after: copy(found.after) };
    yield [key, { action: "put", difference }];
    if (keys.size === 0) return;
  }
}
