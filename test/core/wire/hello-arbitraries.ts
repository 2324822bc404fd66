import fc from "fast-check";
import type { GroupId } from "../../../src/core/base/ids.ts";
import type {
  Hello,
  HelloReply,
  PeerHello,
  RefusalCode,
  Witness,
} from "../../../src/core/wire/members/hello-messages.ts";
import { amount, ballot, bytes, hint, name, node, positive, shape, slot } from "./arbitraries.ts";

const clusterId = bytes({ minLength: 32, maxLength: 32 });
const peer: fc.Arbitrary<PeerHello> = shape({
  kind: fc.constant("peer" as const),
  clusterId,
  node,
  incarnation: bytes({ minLength: 16, maxLength: 16 }),
  startCount: positive,
  nonce: bytes({ minLength: 8, maxLength: 8 }),
  witnessPromised: ballot,
  witnessAccepted: ballot,
  witnessEnd: slot,
  groupWitnesses: fc.array(
    shape<Witness>({
      group: fc.nat().map((id) => id as GroupId),
      promised: ballot,
      accepted: ballot,
      end: slot,
    }),
    { maxLength: 7 },
  ),
  isCopy: fc.boolean(),
});
export const hello: fc.Arbitrary<Hello> = fc.oneof(
  peer,
  shape({
    kind: fc.constant("client" as const),
    clusterId: fc.oneof(clusterId, fc.constant(new Uint8Array(0))),
  }),
);
export const helloReply: fc.Arbitrary<HelloReply> = fc.oneof(
  peer,
  shape({
    kind: fc.constant("welcome" as const),
    clusterId,
    node: name,
    timeMs: amount,
    leader: fc.option(hint, { nil: undefined }),
    members: fc.array(hint, { maxLength: 5 }),
  }),
  shape({
    kind: fc.constant("refused" as const),
    code: fc.constantFrom<RefusalCode>(
      "foreign",
      "unknown_node",
      "amnesia",
      "clone",
      "stale_start",
      "version",
      "busy",
    ),
    message: name,
  }),
);
