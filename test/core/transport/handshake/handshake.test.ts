import t from "tap";
import {
  GREETING_OVERHEAD_BYTES,
  HELLO_BYTES,
  readGreeting,
  refusalGreeting,
  writeGreeting,
} from "../../../../src/core/transport/handshake/handshake.ts";
import {
  openPlain,
  PLAIN_BODY_BYTES_MAX,
  receivePlain,
} from "../../../../src/core/transport/handshake/plain-handshake.ts";
import { ChecksumProtection } from "../../../../src/core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { SeededRandom } from "../../../framework/simulation/lossy-world.ts";

const protection = new ChecksumProtection(new SystemCrypto());
const GREETING = {
  sender: 0xfedcba98,
  windowBytes: 1_000_000,
  datagramBytesMax: 61_440,
  knowsChaCha: true,
  messageBytesMax: 4_259_840,
  body: Uint8Array.of(1, 2, 3),
};

t.test("a greeting round-trips; a hello fills its datagram, and a reply is never larger", async (t) => {
  const opening = openPlain(GREETING, protection);
  t.equal(opening.hello.length, HELLO_BYTES);
  const arrival = receivePlain(opening.hello, protection);
  t.same(arrival?.greeting, GREETING);
  const longest = { ...GREETING, body: new Uint8Array(PLAIN_BODY_BYTES_MAX).fill(7) };
  const reply = arrival?.answer(longest)?.datagram ?? new Uint8Array(0);
  t.equal(reply.length, HELLO_BYTES);
  t.same(opening.read(reply, 0)?.greeting, longest);
  const refusal = arrival?.answer(refusalGreeting(Uint8Array.of(9)))?.datagram ?? new Uint8Array(0);
  t.same(opening.read(refusal, 0)?.greeting.body, Uint8Array.of(9));
  t.throws(() => openPlain({ ...GREETING, body: new Uint8Array(PLAIN_BODY_BYTES_MAX + 1) }, protection));
});

t.test("a body that runs over, or padding that is not zero, is refused", async (t) => {
  const payload = new Uint8Array(GREETING_OVERHEAD_BYTES + 100);
  writeGreeting(payload, GREETING);
  t.same(readGreeting(payload), GREETING);
  payload[payload.length - 1] = 1;
  t.equal(readGreeting(payload), undefined);
  payload[payload.length - 1] = 0;
  payload[14] = 0xff;
  t.equal(readGreeting(payload), undefined);
  for (let length = 0; length < 19; length++) t.equal(readGreeting(payload.subarray(0, length)), undefined);
});

t.test("a changed byte or length fails verification", async (t) => {
  const { hello } = openPlain(GREETING, protection);
  const random = new SeededRandom(1);
  for (let at = 0; at < hello.length; at++) {
    const changed = hello.slice();
    changed[at] = (changed[at] as number) ^ (1 + random.below(255));
    t.equal(protection.open(changed), undefined);
  }
  for (let length = 0; length < hello.length; length++) {
    t.equal(protection.open(hello.subarray(0, length)), undefined);
  }
});
