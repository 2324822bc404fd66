import t from "tap";
import { slot } from "../../../../src/core/base/ids.ts";
import { CallLog } from "../../../../src/lab/oracles/history/call-log.ts";

const GET = { kind: "get", key: new Uint8Array([1]) } as const;
const NOTHING = { kind: "record", record: undefined } as const;

t.test("an answer older than a revision that a client has seen is caught", async (t) => {
  const log = new CallLog();
  const early = log.invoke("c1", GET);
  log.onRevision(7);
  const late = log.invoke("c2", GET);
  t.doesNotThrow(() => log.finish(early, NOTHING, 6), "it was asked before");
  t.throws(() => log.finish(late, NOTHING, 6), /^revisions follow real-time order/);
  t.throws(() => log.finish(log.invoke("c2", GET), NOTHING, 6), /had seen revision/);
});

t.test("an expiry takes effect before any client sees its revision", async (t) => {
  const log = new CallLog();
  const before = log.invoke("c1", GET);
  log.onEnded({ slot: slot(3), revision: 5, keys: ["k"] });
  log.finish(before, NOTHING, 4);
  const [, ended] = log.calls;
  t.equal(ended?.returned, undefined);
  const after = log.invoke("c1", GET);
  log.finish(after, NOTHING, 5);
  t.ok((ended?.returned ?? 0) > after.invoked);
  t.ok((ended?.returned ?? 0) < (after.returned ?? 0));
});

t.test("a call that had no effect leaves no trace, one without an answer stays", async (t) => {
  const log = new CallLog();
  log.drop(log.invoke("c1", GET));
  log.invoke("c2", GET);
  t.strictSame(
    log.calls.map(({ client, returned }) => [client, returned]),
    [["c2", undefined]],
  );
});

t.test("no write takes a revision that was already taken or reported", async (t) => {
  const log = new CallLog();
  const change = () => log.invoke("c1", { kind: "put-all", entries: [] });
  const took = (revision: number) =>
    [{ kind: "result", result: { kind: "put-all", revision, count: 1 } }, revision] as const;
  const [one, two] = [change(), change()];
  log.finish(one, ...took(4));
  t.throws(() => log.finish(two, ...took(4)), /^a revision is taken once/);
  log.onRevision(7);
  t.throws(() => log.finish(change(), ...took(7)), /^a revision is taken once/);
});

t.test("a sequential read is at least as new as the earlier answers of its own client", async (t) => {
  const log = new CallLog();
  log.finish(log.invoke("c1", GET), NOTHING, 5);
  t.doesNotThrow(() => log.finish(log.invoke("c2", GET, "sequential"), NOTHING, 3));
  t.throws(
    () => log.finish(log.invoke("c2", GET, "sequential"), NOTHING, 2),
    /^revisions follow real-time order/,
  );
});

t.test("an answer that another client got for a repeat binds only linearizable reads", async (t) => {
  const log = new CallLog();
  log.finish(log.invoke("c1", GET), NOTHING, 5, false);
  t.doesNotThrow(() => log.finish(log.invoke("c1", GET, "sequential"), NOTHING, 4));
  t.throws(() => log.finish(log.invoke("c1", GET), NOTHING, 4), /^revisions follow real-time order/);
});
