import { present } from "../../../core/base/assert.ts";
import type { GroupId } from "../../../core/base/ids.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { Command } from "../../../core/kv/command.ts";
import type { CommandOutcome } from "../../../core/kv/outcome.ts";
import { demandRule, ruleBrokenBy } from "../../explore/broken-rule.ts";
import type { ModelScenario } from "../../model/model.ts";
import type { Story, StoryStep, Variables } from "../../model/story.ts";
import { type GroupState, GroupStates, type SlotContent } from "./group-states.ts";
import { type MoverState, MoverStates, stepCommand } from "./mover-states.ts";
import { firstLog, KEY, LATE_MS, MOVES, type MoveScenario } from "./scenarios.ts";

interface World {
  /** Groups 1 and 2. */
  groups: readonly GroupState[];
  movers: readonly MoverState[];
  /** The number of shard map changes so far: two per move. */
  stage: number;
  /** Whether the operator has made the scenario's repair, and whether the move has then ended without a new owner. */
  repair: "none" | "made" | "dropped";
  /** Bit n is set when the request with sequence n was executed. */
  executed: number;
  /** The last state in which any group served the shard. */
  served: GroupState;
}

type Event =
  /** A lost request has no effect. After a lost response, the mover retries with arbitrary delay. */
  | { readonly kind: "answered" | "answer-lost" | "restart" | "read-map"; readonly mover: number }
  | { readonly kind: "repair" }
  | { readonly kind: "request"; readonly group: GroupId; readonly command: Command }
  | { readonly kind: "time"; readonly group: GroupId };

const GROUPS = [1, 2] as GroupId[];
/** An upper bound on the requests needed for all moves without faults. */
const ERRANDS_MAX = 40;
const DISCARD = stepCommand({ kind: "cancel", move: MOVES[0] });

/** Models a shard move using the real state machines. See `src/lab/shards/README.md` for limitations. */
export class MoveModel implements ModelScenario<World, Event> {
  readonly name: string;
  readonly about: string;
  readonly #scenario: MoveScenario;
  readonly #groups: GroupStates;
  readonly #movers = new MoverStates();
  /** A new mover for each stage. */
  readonly #fresh: readonly MoverState[];
  /** A new mover after the scenario's repair. */
  readonly #repaired: MoverState;
  readonly #initial: World;

  constructor(scenario: MoveScenario, crypto: Crypto) {
    const states = new GroupStates(crypto, KEY);
    const [{ from, to }] = MOVES;
    const served = firstLog().reduce(
      (state, command) => states.apply(state, command).state,
      states.empty(from),
    );
    this.name = scenario.name;
    this.about = scenario.about;
    this.#scenario = scenario;
    this.#groups = states;
    const undisturbed = { isSwitched: false, isCancelled: false, isSourceLost: false, isTargetLost: false };
    const repair = scenario.repair && { [scenario.repair]: true };
    this.#repaired = this.#movers.stateOf({ ...undisturbed, ...repair, move: MOVES[0] }, []);
    this.#fresh = MOVES.slice(0, scenario.moves).flatMap((move) =>
      [false, true].map((isSwitched) => this.#movers.stateOf({ ...undisturbed, move, isSwitched }, [])),
    );
    const movers = Array.from({ length: scenario.movers }, () => this.#freshAt({ stage: 0, repair: "none" }));
    this.#initial = {
      groups: [served, states.empty(to)],
      movers,
      stage: 0,
      repair: "none",
      executed: 0,
      served,
    };
  }

  initial(): World {
    return this.copy(this.#initial);
  }

  copy(world: World): World {
    return { ...world };
  }

  /** Movers are interchangeable, so their order is ignored. */
  key({ groups, movers, stage, repair, executed, served }: World): string {
    return [
      groups.map(({ id }) => id),
      movers.map(({ id }) => id).sort(),
      stage,
      repair,
      executed,
      served.id,
    ].join();
  }

  moves({ movers, executed, stage, repair }: World): readonly Event[] {
    const { requests, hasTime } = this.#scenario;
    const mayRepair = this.#scenario.repair !== undefined && repair === "none" && stage === 0;
    // If the target group is lost before the root group names it as the owner, the writes that it has accepted are lost
    // too. This is documented behavior.
    const asked = this.#scenario.repair === "isTargetLost" && stage === 0 ? GROUPS.slice(0, 1) : GROUPS;
    const sent = requests.filter(({ identity }) =>
      requests
        .slice(0, identity.acknowledged)
        .every(({ identity: { sequence } }) => (executed & (1 << sequence)) !== 0),
    );
    return [
      ...movers.flatMap((_, mover) =>
        (["answered", "answer-lost", "restart"] as const).map((kind) => ({ kind, mover })),
      ),
      ...(mayRepair ? [{ kind: "repair" } as const] : []),
      ...(repair === "made" && stage === 0
        ? movers.map((_, mover): Event => ({ kind: "read-map", mover }))
        : []),
      ...asked.flatMap((group) => sent.map((command): Event => ({ kind: "request", group, command }))),
      ...(hasTime ? GROUPS.map((group): Event => ({ kind: "time", group })) : []),
    ];
  }

  apply(world: World, event: Event): void {
    if (event.kind === "time") this.#choose(world, event.group, LATE_MS);
    else if (event.kind === "request") this.#request(world, event.group, event.command);
    else if (event.kind === "repair") world.repair = "made";
    else if (event.kind === "read-map") {
      const { answers } = moverOf(world, event.mover);
      world.movers = world.movers.with(event.mover, this.#movers.stateOf(this.#repaired.stage, answers));
    } else {
      const next =
        event.kind === "restart" ? this.#freshAt(world) : this.#run(world, moverOf(world, event.mover));
      if (event.kind !== "answer-lost") world.movers = world.movers.with(event.mover, next);
    }
  }

  /** A new mover must be able to complete all moves from here, once the groups' clocks agree. */
  check(from: World): void {
    const world = this.copy(from);
    const timeMs = Math.max(...world.groups.map(({ replica }) => replica.machine.timeMs));
    // The search also finds any violation on this path, and reports its steps.
    const broken = ruleBrokenBy(() => {
      for (const group of GROUPS) this.#choose(world, group, timeMs);
      let mover = this.#freshAt(world);
      for (let count = 0; count < ERRANDS_MAX && !this.#hasEnded(world); count++)
        mover = this.#run(world, mover);
      // The target group deletes its copy automatically.
      if (world.repair === "dropped") this.#choose(world, MOVES[0].to, DISCARD);
    });
    if (broken !== undefined) return;
    const { move } = this.#freshAt(world).stage;
    const hasEnded =
      this.#hasEnded(world) && groupOf(world, world.repair === "dropped" ? move.from : move.to).serves;
    demandRule(hasEnded, "every move ends", () => "a new mover cannot finish the move from this state");
    demandRule(
      world.groups.every((group) => group.serves || group.content === ""),
      "a source group forgets its rows",
      () => "rows remain after a new mover has finished the move",
    );
  }

  describe(events: readonly Event[]): Story {
    const world = this.initial();
    const processes = variablesOf(world);
    const steps = events.map((event): StoryStep => {
      const { process, title } = headingOf(world, event);
      const before = variablesOf(world)[process];
      ruleBrokenBy(() => this.apply(world, event));
      const variables = variablesOf(world)[process] ?? {};
      const changed = Object.entries(variables).filter(([name, value]) => before?.[name] !== value);
      return {
        process,
        title,
        kind: event.kind,
        variables,
        effects: changed.map(([name, value]) => `${name}: ${value}`),
      };
    });
    return { processes, steps };
  }

  #hasEnded({ stage, repair }: World): boolean {
    return stage === this.#fresh.length || repair === "dropped";
  }

  #freshAt({ stage, repair }: Pick<World, "stage" | "repair">): MoverState {
    if (stage === 0 && repair !== "none") return this.#repaired;
    return present(this.#fresh[stage] ?? this.#fresh.at(-1), "a scenario has a move");
  }

  /** Applies a mover's request. Returns the mover's state after it receives the response. */
  #run(world: World, mover: MoverState): MoverState {
    const { errand, command } = mover;
    if (errand.kind === "change-map") {
      const isCurrent = !this.#hasEnded(world) && this.#freshAt(world).stage === mover.stage;
      if (isCurrent && errand.changes[0]?.kind === "drop-move") world.repair = "dropped";
      else if (isCurrent) world.stage++;
      return this.#freshAt(world);
    }
    if (command !== undefined) this.#choose(world, errand.group, command);
    return this.#movers.answered(mover, groupOf(world, errand.group));
  }

  #request(world: World, group: GroupId, command: Command): void {
    const outcome = present(this.#choose(world, group, command), "a command has an outcome");
    if (command.operation.kind === "compact") return;
    const { sequence } = command.identity;
    const isOwner = groupOf(world, group).serves;
    const wasExecuted = (world.executed & (1 << sequence)) !== 0;
    const about = (): string => `request ${sequence} at group ${group}`;
    if (outcome.kind === "failure") {
      const { code } = outcome.failure;
      const isRight = isOwner
        ? code === "expired" || (code === "acknowledged" && wasExecuted)
        : code === "moved";
      demandRule(isRight, "a request follows its shard", () => `${about()} got ${code}`);
    } else if (outcome.repeated !== true) {
      demandRule(isOwner, "only the owner executes", about);
      demandRule(!wasExecuted, "a request is executed once", about);
      world.executed |= 1 << sequence;
    }
  }

  /** Appends an entry to a group's log. */
  #choose(world: World, group: GroupId, entry: SlotContent): CommandOutcome | undefined {
    const before = groupOf(world, group);
    const { state, outcome } = this.#groups.apply(before, entry);
    world.groups = world.groups.with(group - 1, state);
    // Client requests are never routed to a lost group.
    const isWrittenOff = this.#scenario.repair === "isTargetLost" && world.repair !== "none";
    if (state === before || !state.serves || (isWrittenOff && group === MOVES[0].to)) return outcome;
    const { content, replica } = world.served;
    world.served = state;
    if (before.serves) return outcome;
    demandRule(
      isWrittenOff || !world.groups.every(({ serves }) => serves),
      "at most one group serves a shard",
      () => "both answer reads",
    );
    demandRule(
      state.content === content,
      "a move loses nothing",
      () => `'${content}' became '${state.content}'`,
    );
    demandRule(
      isWrittenOff || state.replica.machine.revision > replica.machine.revision,
      "the revisions of a key rise",
      () => "the target group is behind the source group",
    );
    return outcome;
  }
}

function groupOf({ groups }: World, group: GroupId): GroupState {
  return present(groups[group - 1], "there are two groups");
}

function moverOf({ movers }: World, index: number): MoverState {
  return present(movers[index], "the mover exists");
}

function variablesOf({ groups, stage }: World): Readonly<Record<string, Variables>> {
  const entries = groups.map(({ content, replica: { machine } }) => [
    `group ${machine.ownedShards.group}`,
    {
      part: machine.ownedShards.part?.kind ?? "none",
      keys: content || "none",
      revision: `${machine.revision}`,
    },
  ]);
  return { home: { "changes of the map": `${stage}` }, ...Object.fromEntries(entries) };
}

function headingOf(world: World, event: Event): Pick<StoryStep, "process" | "title"> {
  if (event.kind === "time") return { process: `group ${event.group}`, title: `time becomes ${LATE_MS}` };
  if (event.kind === "repair") return { process: "home", title: "the operator repairs the map" };
  if (event.kind === "request")
    return {
      process: `group ${event.group}`,
      title: `request ${event.command.identity.sequence}: ${event.command.operation.kind}`,
    };
  const who = `mover ${event.mover + 1}`;
  if (event.kind === "restart") return { process: "home", title: `${who} restarts` };
  if (event.kind === "read-map") return { process: "home", title: `${who} learns of the repair` };
  const { errand } = moverOf(world, event.mover);
  const title = `${who}: ${errand.kind === "step" ? errand.step.kind : errand.kind}${event.kind === "answer-lost" ? ", answer lost" : ""}`;
  return { process: errand.kind === "change-map" ? "home" : `group ${errand.group}`, title };
}
