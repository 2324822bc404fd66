import t from "tap";
import type { Slot } from "../../../../src/core/base/ids.ts";
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
} from "../../../../src/core/wire/client-codec.ts";
import type { Reply } from "../../../../src/core/wire/reply-messages.ts";
import type { Request } from "../../../../src/core/wire/request-messages.ts";
import { membershipOf } from "../../../framework/fixtures/paxos.ts";

const ADD = { kind: "add", name: "n4", address: { host: "127.0.0.1", port: 7404 }, vote: true } as const;
const CHANGE = { kind: "change-members", id: 1, timeoutMs: 1, epoch: 3, dryRun: false } as const;
const VIEW = {
  clusterId: new Uint8Array(32),
  genesis: membershipOf(1),
  membership: membershipOf(3),
  settled: true,
};

function replyWith(view: typeof VIEW): Reply {
  const body = { kind: "members", view } as const;
  return { id: 1, body, applied: 1 as Slot, revision: 0, leader: undefined, servedBy: "n1" };
}

t.test("membership changes and member lists round-trip", async (t) => {
  const steps = [
    ADD,
    { ...ADD, vote: false },
    { kind: "promote", name: "n4" },
    { kind: "remove", name: "n1" },
    { ...ADD, key: new Uint8Array(32).fill(7) },
    { kind: "update", name: "n1", address: ADD.address },
    { kind: "update", name: "n1", key: new Uint8Array(32).fill(7) },
  ] as const;
  for (const step of steps) {
    const request: Request = { ...CHANGE, step };
    t.same(decodeRequest(encodeRequest(request)), request);
  }
  const asked: Request = { kind: "members", id: 9, timeoutMs: 5 };
  t.same(decodeRequest(encodeRequest(asked)), asked);
  t.match(decodeReply(encodeReply(replyWith(VIEW))), replyWith(VIEW));
});

t.test("invalid fields are refused with a reason", async (t) => {
  const bad: readonly (readonly [Request, RegExp])[] = [
    [{ ...CHANGE, epoch: -1, step: ADD }, /epoch -1/],
    [{ ...CHANGE, step: { ...ADD, name: "x".repeat(300) } }, /name has 300/],
    [{ ...CHANGE, step: { ...ADD, address: { host: "", port: 1 } } }, /host is missing/],
    [{ ...CHANGE, step: { ...ADD, address: { host: "h", port: 0 } } }, /port 0/],
    [{ ...CHANGE, step: { ...ADD, key: new Uint8Array(31) } }, /public key has 31/],
  ];
  for (const [request, reason] of bad) t.match(decodeRequest(encodeRequest(request)), reason);
  t.match(decodeReply(encodeReply(replyWith({ ...VIEW, clusterId: new Uint8Array(3) }))), /cluster id has 3/);
});
