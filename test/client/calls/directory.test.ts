import t from "tap";
import { Directory } from "../../../src/client/calls/directory.ts";
import type { LinkId } from "../../../src/core/transport/service.ts";

const A = { host: "127.0.0.1", port: 1 };
const B = { host: "127.0.0.1", port: 2 };
const LEADER = { kind: "leader" } as const;
const link = 1 as LinkId;

t.test("requests for the leader go straight to it", async (t) => {
  const directory = new Directory([A, B]);
  const [a, b] = [directory.add(A), directory.add(B)];
  a.phase = { kind: "up", link };
  b.phase = { kind: "up", link };
  directory.leader = b;
  for (let round = 0; round < 5; round++)
    t.match(directory.choose(LEADER, undefined, 0), { kind: "send", node: b });
});

t.test(
  "while a link to the leader opens the client waits briefly, then another node may forward",
  async (t) => {
    const directory = new Directory([A, B]);
    const [a, b] = [directory.add(A), directory.add(B)];
    a.phase = { kind: "up", link };
    b.phase = { kind: "opening", link, sinceMs: 1_000 };
    directory.leader = b;
    t.match(directory.choose(LEADER, undefined, 1_100), { kind: "wait" });
    t.match(directory.choose(LEADER, undefined, 1_200), { kind: "send", node: a });
  },
);

t.test("while an overloaded node is greeted, no other is for two seconds", async (t) => {
  const kindsAt = (phase: { isOverloaded?: true }) =>
    [149, 150, 1_999, 2_000].map((nowMs) => {
      const directory = new Directory([A, B]);
      directory.add(A).phase = { kind: "opening", link, sinceMs: 0, ...phase };
      return directory.choose(LEADER, undefined, nowMs).kind;
    });
  t.same(kindsAt({}), ["wait", "open", "open", "open"]);
  t.same(kindsAt({ isOverloaded: true }), ["wait", "wait", "wait", "open"]);
});

t.test("replicas are served round-robin, and the one that just failed is the last resort", async (t) => {
  const directory = new Directory([A, B]);
  const [a, b] = [directory.add(A), directory.add(B)];
  a.phase = { kind: "up", link };
  b.phase = { kind: "up", link };
  const asked = new Set(
    [1, 2].map(() => {
      const choice = directory.choose({ kind: "replica" }, undefined, 0);
      return choice.kind === "send" ? choice.node : undefined;
    }),
  );
  t.equal(asked.size, 2);
  t.match(directory.choose({ kind: "replica" }, a, 0), { kind: "send", node: b });
  b.phase = { kind: "closed", notBeforeMs: 500 };
  t.match(directory.choose({ kind: "replica" }, a, 0), { kind: "send", node: a });
});

t.test("a silent node is avoided for a while", async (t) => {
  const directory = new Directory([A]);
  directory.add(A).phase = { kind: "closed", notBeforeMs: 500 };
  t.match(directory.choose({ kind: "replica" }, undefined, 499), { kind: "wait" });
  t.match(directory.choose({ kind: "replica" }, undefined, 500), { kind: "open" });
  t.match(directory.choose({ kind: "node", address: A }, undefined, 499), { kind: "wait" });
});

t.test("a client restricted to its endpoints contacts no other node, even the leader", async (t) => {
  const directory = new Directory([A], true);
  const [a, b] = [directory.add(A), directory.add(B)];
  directory.leader = b;
  t.match(directory.choose(LEADER, undefined, 0), { kind: "open", node: a });
  a.phase = { kind: "up", link };
  t.match(directory.choose(LEADER, undefined, 0), { kind: "send", node: a });
  t.match(directory.choose({ kind: "replica" }, a, 0), { kind: "send", node: a });
  t.equal(directory.nextToOpen(1e9), undefined);
});
