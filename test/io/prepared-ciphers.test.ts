import t from "tap";
import type { Aead } from "../../src/base/seams.ts";
import { SystemCrypto } from "../../src/io/system-crypto.ts";

t.test("a prepared cipher serves only its own nonce, once", async (t) => {
  const [plain, prepared] = [0, 1].map(() => new SystemCrypto().aead(new Uint8Array(32))) as [Aead, Aead];
  const text = Uint8Array.of(1, 2, 3);
  // The transport uses one array for all nonces.
  const nonce = new Uint8Array(12);
  const seal = (aead: Aead) => {
    const sealed = new Uint8Array(19);
    aead.seal(nonce, text, text, sealed);
    return sealed;
  };
  for (const [guess, used] of [
    [1, 1],
    [2, 3],
    [4, 2],
    [5, 5],
  ] as const) {
    nonce.fill(guess);
    prepared.prepare("seal", nonce);
    prepared.prepare("open", nonce);
    nonce.fill(used);
    const sealed = seal(plain);
    t.same([seal(prepared), seal(prepared)], [sealed, sealed]);
    if (guess === 5) t.equal(prepared.open(nonce, text, sealed.with(0, ~(sealed[0] ?? 0))), undefined);
    t.same(prepared.open(nonce, text, sealed), text);
  }
});
