import { HOME_GROUP } from "../../../src/core/base/ids.ts";
import type { GroupContext } from "../../../src/node/runtime/group-context.ts";
import { Counters } from "../../../src/node/runtime/health/counters.ts";
import { Load } from "../../../src/node/runtime/health/load.ts";
import type { NodeContext } from "../../../src/node/runtime/node-context.ts";

type Context = NodeContext & GroupContext;
type Whole = string | number | boolean | Uint8Array | readonly unknown[] | ((...args: never[]) => unknown);
/** Any field may be left out, at any depth. Those that are given must have the right type. */
export type Fake<T> = T extends Whole ? T : { readonly [Key in keyof T]?: Fake<T[Key]> };

/** A context for one part under test: home, a clock that stands still, no log, and what the test supplies. */
export function fakeContext(parts: Fake<Context>): Context {
  const defaults: Fake<Context> = {
    group: HOME_GROUP,
    clock: { nowMs: () => 0, wallMs: () => 0 },
    random: { bytes: (count) => new Uint8Array(count) },
    time: { timeMs: 0 },
    log: () => undefined,
    counters: new Counters(),
    measures: { answered: () => undefined },
    sources: { of: () => "10.0.0.9", senderAt: () => ({ who: "", source: "10.0.0.9" }) },
    auditNotes: { add: () => undefined, doubts: [] },
    load: new Load(0),
    founding: { reason: undefined },
    vouching: { mayVote: true },
  };
  return { ...defaults, ...parts } as Context;
}
