import type { NodeState, ReplicaState } from "./execution.ts";
import type { Timeline } from "./timeline.ts";

export interface StateRow {
  readonly name: string;
  /** One per node. `before` is set if the event changed the value. */
  readonly cells: readonly { readonly text: string; readonly before: string | undefined }[];
}

type Field = (state: NodeState | undefined, at: number) => string;

const NONE = "–";

function ofReplica(read: (replica: ReplicaState, at: number) => string | number): Field {
  return (state, at) => (state?.replica === undefined ? NONE : String(read(state.replica, at)));
}

const FIELDS: Readonly<Record<string, Field>> = {
  process: (state) => state?.status ?? NONE,
  role: ofReplica(({ role }) => role),
  serving: ofReplica(({ isServing }) => (isServing ? "yes" : "no")),
  leader: ofReplica(({ leader }) => leader || NONE),
  ballot: ofReplica(({ ballot }) => ballot),
  promised: ofReplica(({ promised }) => promised),
  accepted: ofReplica(({ acceptedMax }) => acceptedMax),
  "lease left": ofReplica(({ leaseEndsAt }, at) =>
    leaseEndsAt > at ? `${Math.ceil(leaseEndsAt - at)} ms` : NONE,
  ),
  "log from": ofReplica(({ firstKept }) => `#${firstKept}`),
  "log end": ofReplica(({ end }) => `<${end}`),
  chosen: ofReplica(({ chosen }) => `<${chosen}`),
  "state on disk": ofReplica(({ stateDurable }) => (stateDurable === 0 ? NONE : `<${stateDurable}`)),
  "slots in flight": ofReplica(({ inFlight }) => inFlight),
  "open writes": ofReplica(({ writing }) => writing),
  damaged: ofReplica(({ damaged }) => damaged),
  epoch: ofReplica(({ epoch }) => epoch),
};

/** The variables of a model's processes, or else the fields of replicas. */
function fieldsOf(timeline: Timeline, index: number): readonly (readonly [string, Field])[] {
  const names = timeline.nodes.flatMap((_, lane) =>
    Object.keys(timeline.stateAt(lane, index)?.variables ?? {}),
  );
  if (names.length === 0) return Object.entries(FIELDS);
  return [...new Set(names)].map((name) => [name, (state) => state?.variables?.[name] ?? NONE]);
}

/** Every node's state after an event, and the changes that the event made. */
export function stateTable(timeline: Timeline, index: number): readonly StateRow[] {
  const { at } = timeline.moment(index);
  return fieldsOf(timeline, index).map(([name, field]) => ({
    name,
    cells: timeline.nodes.map((_, lane) => {
      const text = field(timeline.stateAt(lane, index), at);
      const before = field(timeline.stateAt(lane, index - 1), at);
      return { text, before: before === text ? undefined : before };
    }),
  }));
}
