import t from "tap";
import { fromHex } from "../../../src/core/base/bytes.ts";
import { sodiumIfBusy, USES_BEFORE_SODIUM } from "../../../src/system/io/sodium.ts";
import { publicKeyOf, sharedSecret } from "../../../src/system/io/x25519.ts";

// Source: RFC 7748, 6.1.
const PRIVATE = fromHex("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a") as Uint8Array;
const REMOTE = fromHex("de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f") as Uint8Array;
const PUBLIC = "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a";
const SECRET = "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742";

t.test("Node and libsodium give the keys of the RFC, and refuse points of low order", async (t) => {
  for (let round = 0; round < USES_BEFORE_SODIUM / 2; round++) {
    t.equal(publicKeyOf(PRIVATE).toHex(), PUBLIC);
    t.equal((sharedSecret(PRIVATE, REMOTE) as Uint8Array).toHex(), SECRET);
    for (const low of [0, 1]) t.equal(sharedSecret(PRIVATE, new Uint8Array(32).with(0, low)), undefined);
  }
  t.ok(sodiumIfBusy(), "the later rounds had libsodium");
});
