import { BootstrapTrial } from "./bootstrap-trial.ts";
import { checkAlarms } from "./oracles/alarms.ts";
import { judgeCalls, judgeHistory } from "./oracles/history/judgement.ts";
import { demand, Violation, violatedBy } from "./oracles/violation.ts";
import { StorageTrial } from "./storage-trial.ts";
import { recover } from "./swarm/recovery.ts";
import { SwarmWorld, type SwarmWorldOptions, type WorldObserver } from "./swarm/world.ts";
import type { RunSize, SwarmPlan } from "./world/swarm-plan.ts";

/** Defaults for a small run, which has no coverage requirements. */
const NOTHING: Omit<RunSize, "faultsForMs"> = { virtualMsMin: 0, answersMin: 1, faultKindsMin: 0 };

export interface SimulationOptions<Plan = SwarmPlan>
  extends SwarmWorldOptions<Plan>,
    Partial<typeof NOTHING> {
  readonly observer?: SimulationObserver;
  readonly branch?: Branch;
}

/** A run that matches its seed's run until `atMs`, and uses different random numbers afterward. */
export interface Branch {
  readonly atMs: number;
  /** Selects the alternative random sequence. */
  readonly variant: number;
  /** The run stops here, unless the faults are over by then: recovery and verdict are never cut short. */
  readonly untilMs: number;
}

/** A passive observer of a run. Times are in virtual ms. */
export interface SimulationObserver extends WorldObserver {
  /** Called before the run starts, with the member names in id order, starting at 1. */
  readonly onBegin?: (members: readonly string[]) => void;
}

/** The result of one seed. */
export interface SimulationResult {
  readonly seed: number;
  readonly plan: SwarmPlan;
  /** Covers every event and every byte sent: two runs of one seed have the same digest. */
  readonly digest: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly slots: number;
  readonly acknowledgedWrites: number;
  readonly unknownWrites: number;
  readonly reads: number;
  /** The number of requests that got a response. */
  readonly answered: number;
  /**
   * Event counts: `fault:KIND` for faults, `message:KIND`, `request:KIND` and `reply:KIND` for received payloads, and
   * the bare kind for transcript lines.
   */
  readonly counts: ReadonlyMap<string, number>;
  /** The name of the violated invariant, if any. */
  readonly violated: string | undefined;
  /** The error and a transcript; undefined if the run passed. */
  readonly failure: string | undefined;
}

/** Runs one seed: a cluster and its clients under faults, followed by a period in which they must recover. */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const world = new SwarmWorld(options);
  options.observer?.onBegin?.(world.members.map(({ name }) => name));
  const failure = await runPhases(world, options).catch((error: unknown) => error);
  return resultOf(world, options, { failure, slots: world.slots.learned, answered: world.clients.answered });
}

async function runPhases(world: SwarmWorld, options: SimulationOptions): Promise<void> {
  const { branch } = options;
  const size = { ...NOTHING, ...options };
  await tryBootstrap(world, options);
  for (const [kind, times] of await new StorageTrial(options).run())
    world.trace.count(`trial:${kind.replace("storage:", "")}`, times);
  if (branch !== undefined) world.scheduler.at(branch.atMs, () => world.random.diverge(branch.variant));
  world.begin();
  if (branch !== undefined && branch.untilMs < world.plan.faultsForMs)
    return await world.runFor(branch.untilMs);
  await world.runFor(world.plan.faultsForMs);
  await recover(world, size.answersMin);
  await world.runFor(size.virtualMsMin - world.scheduler.nowMs);
  judge(world, size);
}

/** Tests bootstrap on a separate cluster. In the main cluster a disk is wiped only once the others know its member. */
async function tryBootstrap(world: SwarmWorld, { seed, crypto, settle }: SimulationOptions): Promise<void> {
  const { digest, isBootstrapped, wiped } = await new BootstrapTrial({ seed, crypto, settle }).run();
  world.trace.add("lab", isBootstrapped ? "founded" : "unfounded", `${digest}, with ${wiped} wiped`);
}

type EndedWorld = Pick<SwarmWorld, "plan" | "trace" | "scheduler" | "history">;

/** Summarizes a run, and reports any failure to the observer. */
export function resultOf(
  world: EndedWorld,
  { seed, observer }: SimulationOptions,
  { failure, slots, answered }: Pick<SimulationResult, "slots" | "answered"> & { readonly failure: unknown },
): SimulationResult {
  if (failure !== undefined) {
    const detail = failure instanceof Error ? failure.message : String(failure);
    observer?.onEvent({ atMs: world.scheduler.nowMs, who: "lab", kind: "violation", detail });
  }
  return {
    seed,
    plan: world.plan,
    digest: world.trace.digest,
    events: world.scheduler.executed,
    virtualMs: world.scheduler.nowMs,
    slots,
    ...world.history.counts,
    answered,
    counts: world.trace.counts,
    violated: failure === undefined ? undefined : violatedBy(failure),
    failure: failure === undefined ? undefined : reportOf(world, seed, failure),
  };
}

function reportOf(world: EndedWorld, seed: number, failure: unknown): string {
  // Omit a violation's stack trace, since it only points into the simulator.
  const isRule = failure instanceof Violation;
  const text = failure instanceof Error ? `${failure.name}: ${failure.message}` : String(failure);
  const what = failure instanceof Error && !isRule ? (failure.stack ?? text) : text;
  if (world.scheduler.executed === 0) return `seed ${seed}, before its cluster has started: ${what}`;
  const at = world.scheduler.nowMs.toFixed(3);
  const plan = JSON.stringify(world.plan);
  return [`seed ${seed}, at ${at} ms: ${what}`, plan, ...world.trace.lines].join("\n");
}

/** Checks the invariants that require the full history. */
function judge(world: SwarmWorld, size: RunSize): void {
  judgeHistory(world.history, () => world.trace.count("oracle:gave-up"));
  judgeCalls(world.calls.calls, () => world.trace.count("oracle:gave-up"));
  world.snapshots.finish(world.history);
  world.cluster.finish();
  world.deliveries.finish(world.healedMs);
  const { acknowledgedWrites } = world.history.counts;
  demand(
    acknowledgedWrites > 0 && world.slots.learned > 0,
    "something was chosen",
    () => "no write was acknowledged, or no slot learned",
  );
  judgeCoverage(world, size);
  checkAlarms(world.members);
}

/** A run with insufficient coverage counts as a failure of the simulator itself. */
function judgeCoverage(world: SwarmWorld, { answersMin, faultKindsMin }: RunSize): void {
  const { answered } = world.clients;
  demand(answered >= answersMin, "a run answers enough requests", () => `${answered} answers`);
  const kinds = [...world.trace.counts.keys()].filter((name) => name.startsWith("fault:"));
  demand(kinds.length >= faultKindsMin, "a run injects enough kinds of faults", () => kinds.join(" "));
}
