import t from "tap";
import { type ErrorCode, failure } from "../../../../src/core/base/errors.ts";
import { ballot, nodeId, slot } from "../../../../src/core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../../src/core/base/limits.ts";
import { encodeBindings } from "../../../../src/core/kv/exactly-once/bindings.ts";
import { textBytes } from "../../../../src/core/kv/key-text.ts";
import { encodeBatch } from "../../../../src/core/wire/commands/command-codec.ts";
import { AwaitedSlots, answers, identityOf } from "../../../../src/node/runtime/writes/awaited-slots.ts";
import { encodedCommand } from "../../../../src/node/runtime/writes/encoded-command.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";

const crypto = new SystemCrypto();
const CHOSEN = { client: 1, sequence: 1, key: "key", principal: "app" };

function commandOf({ client, sequence, key }: typeof CHOSEN) {
  const identity = { client: new Uint8Array(16).fill(client), sequence, acknowledged: 0, deadlineMs: 1 };
  return encodedCommand(identity, { kind: "delete", key: textBytes(key), previous: false });
}

/** Whether a follower that has applied the slots below 5 answers `waiting` when CHOSEN fails with this code. */
function isAnswered(waiting: typeof CHOSEN, code: ErrorCode = "condition_failed", at = slot(5)): boolean {
  const { bytes, command } = commandOf(CHOSEN);
  const bindings = encodeBindings([{ ...CHOSEN, hash: crypto.sha256Text(command.payload) }]);
  const batch = encodeBatch({ stampMs: 1, wallMs: 1, stampBallot: ballot(1, nodeId(1)), bindings }, [bytes]);
  const identity = identityOf(commandOf(waiting).command, waiting.principal, crypto);
  const awaited = new AwaitedSlots();
  let isFound = false;
  awaited.add(at, slot(5), (writes) => {
    isFound = writes.some((write) => answers(write, identity));
  });
  awaited.onApplied(at, { kind: "batch", bytes: batch }, [
    { kind: "failure", failure: failure(code, "not_applied", "") },
  ]);
  return isFound;
}

t.test("a follower answers a write only with the outcome of that write", async (t) => {
  t.ok(isAnswered(CHOSEN));
  for (const other of [{ client: 2 }, { sequence: 2 }, { key: "other" }, { principal: "other" }])
    t.notOk(isAnswered({ ...CHOSEN, ...other }), JSON.stringify(other));
});

t.test("a temporary failure is not passed on, because another attempt may succeed", async (t) => {
  for (const code of ["moved", "overloaded"] as const) t.notOk(isAnswered(CHOSEN, code), code);
});

t.test("a follower awaits neither an applied slot nor a distant one", async (t) => {
  for (const at of [4, 5 + IN_FLIGHT_SLOTS_MAX]) t.notOk(isAnswered(CHOSEN, "condition_failed", slot(at)));
});
