import t from "tap";
import { SEALED_BODY_BYTES_MAX } from "../../../../src/core/transport/handshake/sealed-handshake.ts";
import { decodeHelloReply } from "../../../../src/core/wire/members/hello-codec.ts";
import { encodeWelcome } from "../../../../src/node/runtime/members/handshakes.ts";

t.test(
  "a welcome fits one datagram, however many members there are and however long their names",
  async (t) => {
    const clusterId = new Uint8Array(32);
    const membersOf = (count: number, host: string) =>
      Array.from({ length: count }, (_, index) => ({ name: `n${index + 1}`, host, port: 7400 }));
    const told = (count: number, host: string) => {
      const leader = { name: "n1", host, port: 7400 };
      const members = membersOf(count, host);
      const bytes = encodeWelcome({ kind: "welcome", clusterId, node: "n1", timeMs: 1e12, leader, members });
      t.ok(bytes.length <= SEALED_BODY_BYTES_MAX, `${bytes.length}`);
      const reply = decodeHelloReply(bytes);
      return typeof reply !== "string" && reply.kind === "welcome" ? reply.members.length : reply;
    };
    t.equal(told(30, "10.20.30.40"), 30);
    t.equal(told(5, `db.${"x".repeat(60)}.example`), 5);
    const some = told(30, `${"x".repeat(60)}.${"y".repeat(60)}.example`);
    t.ok(typeof some === "number" && some > 2 && some < 30);
  },
);
