import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import { TAG_BYTES } from "../../../core/base/seams.ts";
import { hasCipher, NodeAead } from "../../../system/io/ciphers.ts";

type AgeCipher = (
  key: Uint8Array,
  nonce: Uint8Array,
) => Record<"encrypt" | "decrypt", (bytes: Uint8Array) => Uint8Array>;

/** Node's ChaCha20-Poly1305, unless the runtime lacks it. `scripts/bundle-programs.mjs` makes age call this. */
export function nativeCipherOr(portable: AgeCipher): AgeCipher {
  if (!hasCipher("chacha20-poly1305")) return portable;
  return (key, nonce) => {
    const aead = new NodeAead("chacha20-poly1305", key);
    return {
      encrypt(plaintext) {
        const sealed = new Uint8Array(plaintext.length + TAG_BYTES);
        aead.seal(nonce, EMPTY_BYTES, plaintext, sealed);
        return sealed;
      },
      decrypt(sealed) {
        const plaintext = aead.open(nonce, EMPTY_BYTES, sealed);
        if (plaintext === undefined) throw new LayoutError("its encrypted content failed authentication");
        return plaintext;
      },
    };
  };
}
