// Authenticate returns the token `kvd~ID~BODY`. The body is the password or key that the user presented, encrypted
// under the cluster key and the stored verifier. Any member can verify it until that password or key changes.
//
// The encryption only hides the credential from those who see the token. It proves nothing, because a removed node
// still has both inputs of the key. So each gateway also checks the credential itself, once per token.

import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { present } from "../../../core/base/assert.ts";
import { VERIFIER_BYTES } from "../../../core/base/limits.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { escapedText } from "../../../core/base/text/escaped-text.ts";
import { matchesPassword, PASSWORD_BYTES_MAX } from "../../../system/io/passwords.ts";
import { equalVerifiers, verifierOf } from "../../../system/io/principal-token.ts";
import type { Login } from "../../http-api/access/access.ts";
import type { LocalNode } from "./local-node.ts";
import { PasswordChecks, remember } from "./password-checks.ts";

const TOKEN = /^kvd~([\w-]{1,86})~([\w-]{135})$/;
const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

interface Credential {
  readonly id: string;
  /** A password, or the secret of a key. */
  readonly secret: Uint8Array;
  /** The password's hash, or the key's verifier. */
  readonly verifier: Uint8Array;
}

/** Issues and verifies the login tokens of the etcd API. */
export class LoginTokens {
  readonly #node: LocalNode;
  /** Not shared with logins, so that wrong passwords from an address never lock out its valid tokens. */
  readonly #passwords: PasswordChecks;
  /** Successful and pending checks, by `checkName`. */
  readonly #checks = new Map<string, Promise<boolean>>();

  constructor(node: LocalNode, clock: Pick<Clock, "nowMs">) {
    this.#node = node;
    this.#passwords = new PasswordChecks(clock, matchesPassword);
  }

  /** The caller must have verified the credential. */
  issue({ id, secret, verifier }: Credential): string {
    const key = present(this.#keys[0], "a cluster has a key for tokens");
    const body = seal(secret, sealingKey(key, id, verifier));
    const token = `kvd~${Buffer.from(id).toString("base64url")}~${body.toString("base64url")}`;
    remember(this.#checks, checkName(token, verifier), Promise.resolve(true));
    return token;
  }

  /** Undefined for any other kind of token. `source` is the client's IP address. */
  loginOf(token: string, source: string): Login | undefined {
    const [, encoded, sealed = ""] = TOKEN.exec(token) ?? [];
    if (encoded === undefined) return undefined;
    const id = Buffer.from(encoded, "base64url").toString();
    const body = Buffer.from(sealed, "base64url");
    const proves = async (verifier: Uint8Array): Promise<boolean> => {
      const secret = this.#keys.map((key) => unseal(body, sealingKey(key, id, verifier))).find(Boolean);
      return secret !== undefined && this.#checkOnce(token, { id, secret, verifier }, source);
    };
    return { id, proves };
  }

  /** Checks the secret against the verifier. Rejects if `source` has too many failed attempts. */
  async matches({ id, secret, verifier }: Credential, source: string): Promise<boolean> {
    if (verifier.length === VERIFIER_BYTES) return equalVerifiers(verifierOf({ id, secret }), verifier);
    const [password, hash] = [escapedText(secret), Buffer.from(verifier).toString()];
    return password !== "" && this.#passwords.check({ source, name: id, password, hash });
  }

  async #checkOnce(token: string, credential: Credential, source: string): Promise<boolean> {
    const name = checkName(token, credential.verifier);
    const check = this.#checks.get(name) ?? this.matches(credential, source);
    remember(this.#checks, name, check);
    if (!(await check.catch(() => false))) this.#checks.delete(name);
    return check;
  }

  get #keys(): readonly Uint8Array[] {
    return this.#node.view?.loginKeys ?? [];
  }
}

/** Includes the verifier, because someone who knows two GCM keys can craft a body that opens under both. */
function checkName(token: string, verifier: Uint8Array): string {
  return createHmac("sha256", verifier).update(token).digest("base64");
}

function sealingKey(key: Uint8Array, id: string, verifier: Uint8Array): Buffer {
  return createHmac("sha256", key).update(`\0${id}\0`).update(verifier).digest();
}

/** Padding hides the secret's length. The nonce derives from the secret, so repeated logins share one token and one check. */
function seal(secret: Uint8Array, key: Uint8Array): Buffer {
  const padded = Buffer.concat([Buffer.of(secret.length), secret], 1 + PASSWORD_BYTES_MAX);
  const nonce = createHmac("sha256", key).update(padded).digest().subarray(0, NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(padded), cipher.final(), cipher.getAuthTag()]);
}

function unseal(body: Buffer, key: Uint8Array): Uint8Array | undefined {
  const cipher = createDecipheriv(CIPHER, key, body.subarray(0, NONCE_BYTES));
  cipher.setAuthTag(body.subarray(-TAG_BYTES));
  try {
    const padded = Buffer.concat([cipher.update(body.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]);
    return padded.subarray(1, 1 + padded.readUInt8());
  } catch {
    return undefined;
  }
}
