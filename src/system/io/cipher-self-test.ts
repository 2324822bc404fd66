import { equalBytes } from "../../core/base/bytes.ts";
import { type Aead, type Cipher, KEY_BYTES, NONCE_BYTES, TAG_BYTES } from "../../core/base/seams.ts";

/** One full block plus a partial block. */
const TEXT_BYTES = 20;
/** OpenSSL's output when the key, nonce, header and text each count up from 0. */
const KNOWN_ANSWERS: Readonly<Record<Cipher, string>> = {
  "aes-256-gcm": "4703d418c1e0c41c85489d80bde4766293c79527fe37c9e77b5f5804f1b608fb6c5d3f88",
  "chacha20-poly1305": "89fa0a032d12a347bf8a35f89410006cd961a0f465300a7080a1019ac9f5547b79195974",
};

/**
 * Known-answer test: checks encryption, decryption, and rejection of a modified ciphertext, tag or header. A runtime
 * that imitates Node's ciphers may skip the tag check, and normal traffic would never reveal that.
 */
export function passesSelfTest(cipher: Cipher, create: (key: Uint8Array) => Aead): boolean {
  const [nonce, header, text] = [counting(NONCE_BYTES), counting(NONCE_BYTES), counting(TEXT_BYTES)];
  const sealed = new Uint8Array(TEXT_BYTES + TAG_BYTES);
  try {
    const aead = create(counting(KEY_BYTES));
    aead.seal(nonce, header, text, sealed);
    const opened = aead.open(nonce, header, sealed.slice());
    if (sealed.toHex() !== KNOWN_ANSWERS[cipher] || !opened || !equalBytes(opened, text)) return false;
    if (aead.open(nonce, flipped(header, 0), sealed.slice()) !== undefined) return false;
    const edges = [0, TEXT_BYTES - 1, TEXT_BYTES, sealed.length - 1];
    return edges.every((at) => aead.open(nonce, header, flipped(sealed, at)) === undefined);
  } catch {
    return false;
  }
}

function counting(length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, index) => index);
}

function flipped(bytes: Uint8Array, at: number): Uint8Array {
  return bytes.map((byte, index) => (index === at ? byte ^ 1 : byte));
}
