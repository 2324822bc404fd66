import t from "tap";
import {
  COPIES,
  GUARANTEED,
  HelloLimits,
  PER_HOST,
} from "../../../../src/core/transport/handshake/hello-limits.ts";
import { COOKIE_AT, type SealedHello } from "../../../../src/core/transport/handshake/sealed-handshake.ts";
import { writeU32 } from "../../../../src/core/transport/packets/octets.ts";

let proofs = 0;

function helloOf(id: string): SealedHello {
  const datagram = new Uint8Array(COOKIE_AT);
  writeU32(datagram, COOKIE_AT - 4, proofs++);
  return { datagram, id, noiseAt: 0, psk: new Uint8Array(0) };
}

function admitted(limits: HelloLimits, host: string, next: () => SealedHello): number {
  const refusals = Array.from({ length: 2 * PER_HOST.burst }, () => limits.refusal(next(), host, 0));
  return refusals.filter((refusal) => refusal === undefined).length;
}

t.test(
  "a principal at the rate limit leaves members and others their rate, even on its own host",
  async (t) => {
    const limits = new HelloLimits();
    t.equal(
      admitted(limits, "10.0.0.1", () => helloOf("app")),
      PER_HOST.burst + GUARANTEED.burst,
    );
    for (const host of ["10.0.0.1", "10.0.0.2"])
      for (const id of ["", "admin"])
        t.equal(
          admitted(limits, host, () => helloOf(id)),
          GUARANTEED.burst,
        );
  },
);

t.test("replays of a member's hello do not use up the members' rate", async (t) => {
  const [limits, recorded] = [new HelloLimits(), helloOf("")];
  t.equal(
    admitted(limits, "10.0.0.1", () => recorded),
    COPIES.burst,
  );
  t.equal(
    admitted(limits, "10.0.0.2", () => recorded),
    0,
  );
  t.equal(limits.refusal(helloOf(""), "10.0.0.1", 0), undefined);
});
