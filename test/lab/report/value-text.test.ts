import t from "tap";
import { BALLOT_ZERO } from "../../../src/core/base/ids.ts";
import type { Operation } from "../../../src/core/kv/command.ts";
import { encodeBatch, encodeCommand } from "../../../src/core/wire/commands/command-codec.ts";
import { valueText } from "../../../src/lab/report/value-text.ts";

const encoder = new TextEncoder();

function batch(...keys: readonly string[]): string {
  const commands = keys.map((key) => {
    const operation: Operation = { kind: "delete", key: encoder.encode(key), previous: false };
    const identity = { client: new Uint8Array(16), sequence: 1, acknowledged: 0, deadlineMs: 9 };
    return encodeCommand(identity, operation);
  });
  const bytes = encodeBatch({ stampMs: 1, wallMs: 2, stampBallot: BALLOT_ZERO }, commands);
  return valueText({
    kind: "batch",
    bytes: { length: bytes.length, base64: Buffer.from(bytes).toString("base64") },
  });
}

t.test("a batch is shown as its commands, as far as its bytes were recorded", async (t) => {
  t.equal(batch("a/b"), "delete a/b");
  t.equal(batch("a", "b", "c", "d"), "delete a, delete b and 2 more");
  t.equal(batch(), "time stamp");
  t.equal(batch("with blank\nand line"), "delete with·blank·and·line");
  t.equal(batch("k".repeat(100)), `delete ${"k".repeat(24)}…`);
});

t.test("an unreadable value is shown as its size", async (t) => {
  t.equal(valueText({ kind: "batch", bytes: { length: 1000, crc32: "0" } }), "batch 1000 B");
  t.equal(valueText({ kind: "batch", bytes: { length: 3, base64: "////" } }), "batch 3 B");
  t.equal(valueText({ kind: "noop", bytes: { length: 0, base64: "" } }), "noop");
  t.equal(valueText({}), "?");
});

t.test("a value of the explorer is shown as its name", async (t) => {
  for (const name of ["x", "y", "v11"])
    t.equal(valueText({ kind: "batch", bytes: { length: name.length, base64: btoa(name) } }), name);
});
