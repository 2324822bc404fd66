import t, { type Test } from "tap";
import { CIPHERS, type Cipher, TAG_BYTES } from "../../../../src/core/base/seams.ts";
import {
  CipherProtection,
  KEY_LIFETIME,
  OLD_KEYS_MS,
} from "../../../../src/core/transport/packets/cipher-protection.ts";
import { PACKET_TYPE, writeHeader } from "../../../../src/core/transport/packets/packet.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { SeededRandom } from "../../../framework/simulation/lossy-world.ts";

const LIFETIME = { ...KEY_LIFETIME, packets: 100, ms: 60_000 };

/** One end of a link: it numbers its packets, and says with each which the newest was that it got. */
class End {
  readonly protection: CipherProtection;
  #number = 0;

  constructor(side: "left" | "right", cipher: Cipher) {
    const secrets = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)] as const;
    const [sending, receiving] = side === "left" ? secrets : [secrets[1], secrets[0]];
    const deps = { crypto: new SystemCrypto(), keyLifetime: LIFETIME };
    this.protection = new CipherProtection(deps, { cipher, sending, receiving }, 0);
  }

  packet(): Uint8Array {
    const buffer = new Uint8Array(40 + TAG_BYTES).fill(7);
    writeHeader(buffer, { type: PACKET_TYPE.data, receiver: 5, number: this.#number++ });
    buffer[12] = this.protection.newestOpened + 1;
    buffer[13] = (this.protection.newestOpened + 1) >> 8;
    return this.protection.seal(buffer, 40);
  }

  /** Whether the packet opens to what was sealed. */
  takes(packet: Uint8Array): boolean {
    const payload = this.protection.open(packet.slice());
    if (payload === undefined) return false;
    this.protection.onAcknowledged((payload[0] as number) + ((payload[1] as number) << 8) - 1);
    return payload.length === 28 && payload.subarray(2).every((byte) => byte === 7);
  }
}

function phaseOf(packet: Uint8Array): number {
  return (packet[1] as number) >> 7;
}

function forEachCipher(name: string, run: (t: Test, cipher: Cipher) => Promise<void>): void {
  for (const cipher of CIPHERS) t.test(`${cipher}: ${name}`, (t) => run(t, cipher));
}

forEachCipher(
  "any changed bit and any other length is refused, tags cut short among them",
  async (t, cipher) => {
    const left = new End("left", cipher);
    const right = new End("right", cipher);
    const packet = left.packet();
    for (let at = 0; at < packet.length; at++) {
      for (const bit of [1, 128]) {
        const changed = packet.slice();
        changed[at] = (changed[at] as number) ^ bit;
        t.equal(right.protection.open(changed), undefined);
      }
    }
    for (let length = 0; length < packet.length; length++) {
      t.equal(right.protection.open(packet.slice(0, length)), undefined);
    }
    t.equal(left.protection.open(packet.slice()), undefined, "a packet that is sent back is not taken");
    t.ok(right.takes(packet));
  },
);

forEachCipher(
  "both ends change their keys together, by count and by time, and old packets open for a while",
  async (t, cipher) => {
    const left = new End("left", cipher);
    const right = new End("right", cipher);
    const late = left.packet();
    t.ok(right.takes(left.packet()));
    t.ok(left.takes(right.packet()));
    for (let count = 0; count < LIFETIME.packets; count++) left.packet();
    left.protection.tick(10);
    const fresh = left.packet();
    t.equal(phaseOf(fresh), 1);
    const crossing = right.packet();
    t.ok(right.takes(fresh));
    t.ok(right.takes(late), "a packet from before the change");
    t.ok(left.takes(crossing), "a packet that was on its way meanwhile");
    t.equal(phaseOf(right.packet()), 1, "the other end has followed");
    right.protection.tick(10 + OLD_KEYS_MS);
    t.notOk(right.takes(late));
    t.ok(left.takes(right.packet()));
    left.protection.tick(10 + LIFETIME.ms);
    t.equal(phaseOf(left.packet()), 0);
  },
);

forEachCipher("a key update waits until the other end has followed the last one", async (t, cipher) => {
  const left = new End("left", cipher);
  const right = new End("right", cipher);
  left.protection.tick(LIFETIME.ms);
  t.equal(phaseOf(left.packet()), 0, "nothing was acknowledged yet");
  t.ok(right.takes(left.packet()));
  t.ok(left.takes(right.packet()));
  left.protection.tick(LIFETIME.ms);
  t.equal(phaseOf(left.packet()), 1);
  left.protection.tick(10 * LIFETIME.ms);
  t.equal(phaseOf(left.packet()), 1);
});

forEachCipher(
  "through loss, reordering and changes from both ends every packet opens, under a key of its own",
  async (t, cipher) => {
    for (let seed = 1; seed <= 20; seed++) {
      const random = new SeededRandom(seed);
      const ends = [new End("left", cipher), new End("right", cipher)] as const;
      const flights: { to: End; packet: Uint8Array; untilMs: number }[] = [];
      let phases = 0;
      for (let nowMs = 0; nowMs < 20 * LIFETIME.ms; nowMs += 1000) {
        for (const [index, end] of ends.entries()) {
          end.protection.tick(nowMs);
          const packet = end.packet();
          phases |= 1 << phaseOf(packet);
          const untilMs = nowMs + random.below(OLD_KEYS_MS - 2000);
          if (random.below(4) > 0) flights.push({ to: ends[1 - index] as End, packet, untilMs });
        }
        for (const flight of flights.splice(0)) {
          if (flight.untilMs > nowMs) flights.push(flight);
          else if (!flight.to.takes(flight.packet)) t.fail(`seed ${seed}: lost at ${nowMs} ms`);
        }
      }
      t.equal(phases, 3);
    }
  },
);

forEachCipher(
  "no two packets share a key stream, in either direction or across key updates (I37)",
  async (t, cipher) => {
    const [left, right] = [new End("left", cipher), new End("right", cipher)];
    const ciphertexts = new Set<string>();
    for (let count = 0; count < 3 * LIFETIME.packets; count++) {
      for (const [from, to] of [
        [left, right],
        [right, left],
      ] as const) {
        const packet = from.packet();
        // This part of the plaintext is the same in all packets.
        ciphertexts.add(packet.subarray(14, 40).join());
        to.takes(packet);
        from.protection.tick(0);
      }
    }
    t.equal(ciphertexts.size, 6 * LIFETIME.packets);
  },
);
