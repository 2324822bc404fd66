import t from "tap";
import { assert } from "../../../src/core/base/assert.ts";
import { type Bounds, searchToEnd } from "../../../src/lab/explore/breadth-first.ts";
import { demandRule } from "../../../src/lab/explore/broken-rule.ts";
import type { Model } from "../../../src/lab/model/model.ts";
import { searchModel } from "../../../src/lab/model/search.ts";

/** A state machine that cannot be copied from outside. */
class Dial {
  #position = 0;

  get position(): number {
    return this.#position;
  }

  turn(by: number): void {
    this.#position = (this.#position + by) % 10;
  }
}

function search(changes: Partial<Model<Dial, number>>, bounds: Partial<Bounds> = {}) {
  const model: Model<Dial, number> = {
    initial: () => new Dial(),
    moves: () => [1, 3],
    apply: (dial, by) => dial.turn(by),
    key: (dial) => `${dial.position}`,
    check: () => undefined,
    ...changes,
  };
  return searchToEnd(searchModel(model, { statesMax: 100, depthMax: 100, ...bounds }));
}

function pathOf(changes: Partial<Model<Dial, number>>): unknown {
  const { end } = search(changes);
  return end.kind === "broken" ? [end.counterExample.broken.rule, ...end.counterExample.steps] : end.kind;
}

t.test("each state is expanded once, within the bounds", async (t) => {
  t.strictSame(search({}), { end: { kind: "exhausted" }, depth: 4, states: 10, transitions: 20 });
  t.has(search({}, { depthMax: 1 }), { end: { kind: "depth-reached" }, states: 3 });
  t.has(search({}, { statesMax: 5 }), { end: { kind: "states-reached" }, states: 5 });
});

t.test("a counter-example is a shortest path, and may be empty", async (t) => {
  const avoiding = (position: number) => (dial: Dial) =>
    demandRule(dial.position !== position, "avoid", () => "");
  t.strictSame(pathOf({ check: avoiding(7) }), ["avoid", 1, 3, 3]);
  t.strictSame(pathOf({ check: avoiding(0) }), ["avoid"]);
});

t.test("a failed assertion in a move breaks a rule; another error does not", async (t) => {
  t.strictSame(pathOf({ apply: (_, by) => assert(by < 3, "I1: turns are small") }), ["I1", 3]);
  t.throws(() => search({ apply: () => JSON.parse("") }), SyntaxError);
});
