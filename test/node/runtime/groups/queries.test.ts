import t from "tap";
import type { Failure } from "../../../../src/core/base/errors.ts";
import { failure } from "../../../../src/core/base/errors.ts";
import { nodeId, ROOT_GROUP, type Slot } from "../../../../src/core/base/ids.ts";
import { OwnedShards } from "../../../../src/core/kv/shards/owned-shards.ts";
import type { LinkId } from "../../../../src/core/transport/service.ts";
import type { ReplyBody } from "../../../../src/core/wire/reply-messages.ts";
import { Queries } from "../../../../src/node/runtime/groups/queries.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { EventLog } from "../metrics/event-log.ts";

const [REVOKED, OTHER] = [1 as LinkId, 2 as LinkId];
const FORBIDDEN = failure("forbidden", "not_applied", "revoked");

function world() {
  const principals = { changes: 0 };
  const answers = new Map<string, ReplyBody["kind"]>();
  let refusal: Failure | undefined;
  const machine = {
    ownedShards: new OwnedShards(ROOT_GROUP, undefined),
    principals,
    clearings: [],
    revision: 1,
    expiries: { size: 0 },
  };
  const state = {
    applied: 5 as Slot,
    machine,
    events: new EventLog(),
    reader: { get: () => undefined },
    prefetch: () => undefined,
  };
  const queries = new Queries(
    fakeContext({
      state,
      replies: {
        answer: ({ link, id }, body) => answers.set(`${link}:${id}`, body.kind),
        refuse: ({ link, id }) => answers.set(`${link}:${id}`, "failure"),
      },
      rights: { refusal: (link) => (link === REVOKED ? refusal : undefined) },
      consensus: { view: { leader: nodeId(1) } },
    }),
  );
  const revoke = (): void => {
    refusal = FORBIDDEN;
    principals.changes++;
    queries.onApplied();
  };
  return { queries, answers, revoke };
}

t.test("a waiting request is refused as soon as its sender loses the right", async (t) => {
  const { queries, answers, revoke } = world();
  const base = { timeoutMs: 1_000, consistency: { level: "linearizable" } } as const;
  const page = { limit: 1, bytesMax: 100 };
  for (const link of [REVOKED, OTHER]) {
    queries.read({ link, id: 1 }, { kind: "get", id: 1, key: text("k"), ...base });
    const watch = {
      kind: "watch",
      start: text("a"),
      end: undefined,
      from: 9,
      skip: 0,
      previous: false,
    } as const;
    queries.watch({ link, id: 2 }, { ...watch, id: 2, waitMs: 500, ...base, ...page });
  }
  const asked = queries.askFor();
  queries.read({ link: REVOKED, id: 3 }, { kind: "get", id: 3, key: text("k"), ...base });
  t.same([...answers], []);
  revoke();
  t.same([...answers.keys()].sort(), ["1:1", "1:2", "1:3"]);
  t.same(new Set(answers.values()), new Set(["failure"]));
  queries.onOutcome(asked ?? 0, 1 as Slot);
  t.equal(answers.get("2:1"), "record");
  t.equal(answers.get("1:1"), "failure");
});
