import { assert } from "../../base/assert.ts";
import { concatBytes, copyBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { type Aead, type Crypto, KEY_BYTES, type KeyPair, NONCE_BYTES, TAG_BYTES } from "../../base/seams.ts";
import { writeU32 } from "../packets/octets.ts";

/**
 * The Noise protocol framework, revision 34 (noiseprotocol.org/noise.html), as far as kvd needs it: patterns of two
 * messages with a pre-shared key, over X25519, AES-256-GCM and SHA-256. Names and steps follow the specification.
 */
type Token = "e" | "s" | "ee" | "es" | "se" | "ss" | "psk";

export interface Pattern {
  readonly name: string;
  /** Whether the initiator knows the responder's static key beforehand. */
  readonly isResponderKnown: boolean;
  readonly messages: readonly [readonly Token[], readonly Token[]];
}

/** Both sides have static keys, and the initiator's is sent encrypted. */
export const IK_PSK2: Pattern = {
  name: "Noise_IKpsk2_25519_AESGCM_SHA256",
  isResponderKnown: true,
  messages: [
    ["e", "es", "s", "ss"],
    ["e", "ee", "se", "psk"],
  ],
};

/** Both sides authenticate with the pre-shared key only. */
export const NN_PSK0: Pattern = {
  name: "Noise_NNpsk0_25519_AESGCM_SHA256",
  isResponderKnown: false,
  messages: [
    ["psk", "e"],
    ["e", "ee"],
  ],
};

/** Like `NN_PSK0`, but the initiator also proves possession of its static key. */
export const IN_PSK0: Pattern = {
  name: "Noise_INpsk0_25519_AESGCM_SHA256",
  isResponderKnown: false,
  messages: [
    ["psk", "e", "s"],
    ["e", "ee", "se"],
  ],
};

export interface NoiseKeys {
  readonly role: "initiator" | "responder";
  readonly psk: Uint8Array;
  /** Used for one handshake only. */
  readonly ephemeral: KeyPair;
  /** The local static key pair, if the pattern uses one. */
  readonly own?: KeyPair | undefined;
  /** The responder's static public key, where the initiator knows it. */
  readonly remoteStatic?: Uint8Array | undefined;
}

/** The SymmetricState of section 5.2, for patterns that encrypt from the first message. */
class SymmetricState {
  readonly #crypto: Crypto;
  chainingKey: Uint8Array;
  hash: Uint8Array;
  #cipher: Aead | undefined;
  #nonce = 0;

  constructor(crypto: Crypto, chainingKey: Uint8Array, hash: Uint8Array) {
    this.#crypto = crypto;
    this.chainingKey = chainingKey;
    this.hash = hash;
  }

  /** No array is ever changed in place, so the copy may share them. */
  copy(): SymmetricState {
    const copy = new SymmetricState(this.#crypto, this.chainingKey, this.hash);
    copy.#cipher = this.#cipher;
    copy.#nonce = this.#nonce;
    return copy;
  }

  mixHash(data: Uint8Array): void {
    this.hash = this.#crypto.sha256(concatBytes([this.hash, data]));
  }

  mixKey(input: Uint8Array): void {
    const [chainingKey, key] = hkdf(this.#crypto, this.chainingKey, input);
    this.#begin(chainingKey, key);
  }

  mixKeyAndHash(input: Uint8Array): void {
    const [chainingKey, hashInput, key] = hkdf(this.#crypto, this.chainingKey, input);
    this.mixHash(hashInput);
    this.#begin(chainingKey, key);
  }

  encryptAndHash(plaintext: Uint8Array): Uint8Array {
    const sealed = new Uint8Array(plaintext.length + TAG_BYTES);
    this.#current().seal(this.#nextNonce(), this.hash, plaintext, sealed);
    this.mixHash(sealed);
    return sealed;
  }

  decryptAndHash(sealed: Uint8Array): Uint8Array | undefined {
    const plaintext = this.#current().open(this.#nextNonce(), this.hash, copyBytes(sealed));
    this.mixHash(sealed);
    return plaintext;
  }

  #begin(chainingKey: Uint8Array, key: Uint8Array): void {
    this.chainingKey = chainingKey;
    this.#cipher = this.#crypto.aead("aes-256-gcm", key);
    this.#nonce = 0;
  }

  #current(): Aead {
    assert(this.#cipher !== undefined, "every pattern here has a key before it encrypts");
    return this.#cipher;
  }

  /** 32 bits of zeros, then the counter in 64 bits, big-endian (section 12.4). */
  #nextNonce(): Uint8Array {
    const nonce = new Uint8Array(NONCE_BYTES);
    writeU32(nonce, NONCE_BYTES - 4, this.#nonce++);
    return nonce;
  }
}

/** One side of one handshake. The initiator writes, then reads; the responder reads, then writes. */
export class NoiseHandshake {
  readonly #crypto: Crypto;
  readonly #pattern: Pattern;
  readonly #keys: NoiseKeys;
  #state: SymmetricState;
  #messageIndex = 0;
  #remoteStatic: Uint8Array | undefined;
  #remoteEphemeral: Uint8Array | undefined;

  /** `prologue` is the data exchanged in cleartext. The handshake fails unless it matches on both sides. */
  constructor(crypto: Crypto, pattern: Pattern, prologue: Uint8Array, keys: NoiseKeys) {
    this.#crypto = crypto;
    this.#pattern = pattern;
    this.#keys = keys;
    const name = new Uint8Array(KEY_BYTES);
    assert(pattern.name.length <= KEY_BYTES, "the protocol name is short enough to need no hashing");
    for (let index = 0; index < pattern.name.length; index++) name[index] = pattern.name.charCodeAt(index);
    this.#state = new SymmetricState(crypto, name, name);
    this.#state.mixHash(prologue);
    if (!pattern.isResponderKnown) return;
    const responderStatic = keys.role === "initiator" ? keys.remoteStatic : keys.own?.publicKey;
    assert(responderStatic !== undefined, "the pattern needs the responder's static key");
    this.#remoteStatic = keys.remoteStatic;
    this.#state.mixHash(responderStatic);
  }

  /** The other side's static public key, once it is known. */
  get remoteStatic(): Uint8Array | undefined {
    return this.#remoteStatic;
  }

  /** Returns the next message, or undefined if the peer sent a low-order public key. */
  write(payload: Uint8Array): Uint8Array | undefined {
    const parts: Uint8Array[] = [];
    for (const token of this.#nextTokens()) {
      if (token === "e") {
        parts.push(this.#keys.ephemeral.publicKey);
        this.#mixEphemeral(this.#keys.ephemeral.publicKey);
      } else if (token === "s") {
        parts.push(this.#state.encryptAndHash(this.#ownStatic().publicKey));
      } else if (!this.#mixSecret(token)) return undefined;
    }
    parts.push(this.#state.encryptAndHash(payload));
    return concatBytes(parts);
  }

  /** The payload of the next message. Returns undefined for an invalid message, without changing state. */
  read(message: Uint8Array): Uint8Array | undefined {
    const before = { state: this.#state, remoteStatic: this.#remoteStatic, index: this.#messageIndex };
    this.#state = before.state.copy();
    const payload = this.#readNext(message);
    if (payload !== undefined) return payload;
    this.#state = before.state;
    this.#remoteStatic = before.remoteStatic;
    this.#messageIndex = before.index;
    return undefined;
  }

  /** Call after both messages. Returns the sending secrets of the initiator and of the responder. */
  split(): readonly [Uint8Array, Uint8Array] {
    assert(this.#messageIndex === this.#pattern.messages.length, "a handshake is split once it is complete");
    const [first, second] = hkdf(this.#crypto, this.#state.chainingKey, EMPTY_BYTES);
    return [first, second];
  }

  #readNext(message: Uint8Array): Uint8Array | undefined {
    let at = 0;
    for (const token of this.#nextTokens()) {
      if (token === "e") {
        const key = message.slice(at, at + KEY_BYTES);
        at += KEY_BYTES;
        if (at > message.length) return undefined;
        this.#remoteEphemeral = key;
        this.#mixEphemeral(key);
      } else if (token === "s") {
        const end = at + KEY_BYTES + TAG_BYTES;
        if (end > message.length) return undefined;
        this.#remoteStatic = this.#state.decryptAndHash(message.subarray(at, end));
        if (this.#remoteStatic === undefined) return undefined;
        at = end;
      } else if (!this.#mixSecret(token)) return undefined;
    }
    if (at + TAG_BYTES > message.length) return undefined;
    return this.#state.decryptAndHash(message.subarray(at));
  }

  #nextTokens(): readonly Token[] {
    const tokens = this.#pattern.messages[this.#messageIndex++];
    assert(tokens !== undefined, "a handshake has two messages");
    return tokens;
  }

  /** With a pre-shared key, the ephemeral key is also mixed into the keys (section 9.2). */
  #mixEphemeral(publicKey: Uint8Array): void {
    this.#state.mixHash(publicKey);
    this.#state.mixKey(publicKey);
  }

  #mixSecret(token: Exclude<Token, "e" | "s">): boolean {
    if (token === "psk") {
      this.#state.mixKeyAndHash(this.#keys.psk);
      return true;
    }
    const isInitiator = this.#keys.role === "initiator";
    // The first letter is the initiator's key, the second the responder's.
    const [ownKind, remoteKind] = isInitiator ? [token[0], token[1]] : [token[1], token[0]];
    const own = ownKind === "e" ? this.#keys.ephemeral : this.#ownStatic();
    const remote = remoteKind === "e" ? this.#remoteEphemeral : this.#remoteStatic;
    assert(remote !== undefined, "a key is mixed in after it has arrived");
    const secret = this.#crypto.diffieHellman(own, remote);
    if (secret === undefined) return false;
    this.#state.mixKey(secret);
    return true;
  }

  #ownStatic(): KeyPair {
    assert(this.#keys.own !== undefined, "the pattern needs a static pair");
    return this.#keys.own;
  }
}

/** HKDF of section 4.3, always with three outputs. */
function hkdf(crypto: Crypto, key: Uint8Array, input: Uint8Array): [Uint8Array, Uint8Array, Uint8Array] {
  const secret = crypto.hmac(key, input);
  const first = crypto.hmac(secret, Uint8Array.of(1));
  const second = crypto.hmac(secret, concatBytes([first, Uint8Array.of(2)]));
  const third = crypto.hmac(secret, concatBytes([second, Uint8Array.of(3)]));
  return [first, second, third];
}
