import { hash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { KvdError, QUORUM_ADVICE } from "../../../core/base/errors.ts";
import type { Timer, Timers } from "../../../core/base/seams.ts";
import { KEYLESS_VERIFIER } from "../../../core/base/verifier.ts";
import { certifiedVerifier, refusalText, type Subject } from "../../../core/kv/access/certified.ts";
import type { PrincipalTable, Principal as StoredPrincipal } from "../../../core/kv/access/principal.ts";
import { equalRights, type Rights, rightsOf } from "../../../core/kv/access/rights.ts";
import { equalVerifiers, parseToken, verifierOf } from "../../../system/io/principal-token.ts";
import { HttpError } from "../http/http-error.ts";
import type { Authenticate, Authentication, Credentials, Login, Principal } from "./access.ts";

/** A request is refused if it arrives more than this long after its principal was revoked. */
export const AGE_MS_MAX = 1_000;
/** The time limit for confirming that the node's table of principals is current. */
export const CONFIRM_MS = 2_000;
/** At this age the table is refreshed in the background, while requests still use it. */
const AGE_MS_RENEW = 400;
/** How often in-flight requests are checked for a key or a certificate that has expired. */
const SWEEP_MS = 1_000;
/** The size of the verifier cache. It is cleared when full. */
const VERIFIERS_MAX = 4_096;

const NEEDED = "a token is required: Authorization: Bearer ID.SECRET; create one with kvadm key create";
const MALFORMED = "the token is incomplete or mistyped: copy all of ID.SECRET from the key file";
const PLAIN = "a token was sent over plain HTTP, where others can read it: use https, and rotate the token";
/**
 * One message for every reason: a caller that does not know the secret must not learn whether the id exists.
 */
const UNKNOWN = "the token is not valid: it is unknown, revoked, expired, or was rotated";
const UNKNOWN_CERTIFICATE =
  "its principal is unknown, revoked or expired, or its key was rotated; see kvadm key ls and kvadm key create";

export interface PrincipalSource {
  /** The gateway's copy of its node's table. */
  readonly table: () => PrincipalTable;
  /** Resolves once the table has every change from before this call. Rejects when no leader confirms that. */
  readonly confirm: () => Promise<unknown>;
  readonly timers: Timers;
}

/** An in-flight request from a principal. */
interface UnderWay {
  readonly rights: Rights;
  readonly isRevoked: Principal["isRevoked"];
  readonly end: Parameters<Principal["whenRevoked"]>[0];
}

/**
 * Authenticates requests by token or client certificate, against the local node's table of principals, which is at most a second
 * old when the request arrives. If no leader confirms the table, every request for data is refused.
 */
export class Authenticator {
  readonly #source: PrincipalSource;
  readonly #underWay = new Set<UnderWay>();
  /** The verifiers of tokens that were valid, by their digests. Deriving one costs as much as a whole request. */
  readonly #verifiers = new Map<string, { readonly id: string; readonly verifier: Uint8Array }>();
  /** Runs only while requests are in progress. */
  #sweeping: Timer | undefined;
  #confirming: Promise<HttpError | undefined> | undefined;

  constructor(source: PrincipalSource) {
    this.#source = source;
  }

  /** Rejects with a 503 when this node cannot tell which principals are valid. */
  readonly authenticate: Authenticate = async (credentials) => {
    const {
      headers: { authorization },
      subject,
    } = credentials;
    if (credentials.login !== undefined) return this.#byLogin(credentials.login, credentials);
    if (authorization === undefined)
      return subject === undefined ? refused(401, NEEDED) : this.#byCertificate(subject, credentials);
    if (!credentials.encrypted && !isThisMachine(credentials.remoteAddress)) return refused(403, PLAIN);
    const bearer = bearerOf(authorization);
    if (bearer === undefined) return refused(401, NEEDED);
    // Neither the table nor the time of a lookup reveals the secret.
    const digest = hash("sha256", bearer);
    const proof = this.#verifiers.get(digest) ?? parseToken(bearer);
    if (proof === undefined) return refused(401, MALFORMED);
    if (credentials.isForStatus !== true) await this.becomeFresh();
    const { id } = proof;
    const verifier = "verifier" in proof ? proof.verifier : verifierOf(proof);
    const verdict = this.#verify(id, verifier);
    if (verdict === undefined) return refused(401, UNKNOWN);
    if ("verifier" in proof) return verdict;
    if (this.#verifiers.size >= VERIFIERS_MAX) this.#verifiers.clear();
    this.#verifiers.set(digest, { id, verifier });
    return verdict;
  };

  close(): void {
    this.#sweeping?.cancel();
    this.#underWay.clear();
  }

  async #byLogin({ id, proves }: Login, { isForStatus }: Credentials): Promise<Authentication> {
    if (isForStatus !== true) await this.becomeFresh();
    const table = this.#source.table();
    // Everyone knows the verifier of a principal without a key, so it proves nothing.
    for (const verifier of verifiersOf(table.get(id), table.timeMs))
      if (!equalVerifiers(verifier, KEYLESS_VERIFIER) && (await proves(verifier)))
        return this.#verify(id, verifier) ?? refused(401, UNKNOWN);
    return refused(401, UNKNOWN);
  }

  async #byCertificate(
    subject: Subject | string,
    { isForStatus, hasLapsed }: Credentials,
  ): Promise<Authentication> {
    if (typeof subject === "string") return refusedCertificate(subject);
    if (isForStatus !== true) await this.becomeFresh();
    const id = typeof subject.CN === "string" ? subject.CN : "";
    const verifier = certifiedVerifier(subject, this.#source.table().get(id));
    return (
      (verifier && this.#verify(id, verifier, hasLapsed)) ??
      refusedCertificate(refusalText(subject, UNKNOWN_CERTIFICATE))
    );
  }

  #verify(id: string, verifier: Uint8Array, hasLapsed?: () => boolean): Authentication | undefined {
    const table = this.#source.table();
    const stored = table.get(id);
    if (!isGood(stored, verifier, table.timeMs)) return undefined;
    return { kind: "accepted", principal: this.#principal(rightsOf(id, stored), verifier, hasLapsed) };
  }

  #principal(rights: Rights, verifier: Uint8Array, hasLapsed?: () => boolean): Principal {
    const { id } = rights;
    const isRevoked = (): boolean => {
      const table = this.#source.table();
      return !isGood(table.get(id), verifier, table.timeMs) || hasLapsed?.() === true;
    };
    return {
      id,
      rights,
      isRevoked,
      keptAccessMs: () => this.#source.table().keptAccessMs?.(id) ?? 0,
      refresh: () => this.becomeFresh(),
      whenRevoked: (end, until) => {
        if (until.aborted) return;
        const request = { rights, isRevoked, end };
        this.#underWay.add(request);
        this.#sweeping ??= this.#source.timers.every(SWEEP_MS, () => this.sweep());
        until.addEventListener("abort", () => this.#underWay.delete(request), { once: true });
        // The table may have changed since the request was authenticated.
        this.#recheck(request, this.#source.table());
      },
    };
  }

  #ageMs(): number {
    return this.#source.table().ageMs ?? Number.POSITIVE_INFINITY;
  }

  /**
   * A confirmation that began after the request arrived is enough, however late a busy process reads it. An earlier one
   * may be too old or about to time out, so it never refuses the request.
   */
  async becomeFresh(): Promise<void> {
    let ageMs = this.#ageMs();
    if (ageMs > AGE_MS_MAX && this.#confirming !== undefined) {
      await this.#confirming;
      ageMs = this.#ageMs();
    }
    if (ageMs <= AGE_MS_RENEW) return;
    const confirming = this.#confirm();
    if (ageMs <= AGE_MS_MAX) return;
    const refusal = await confirming;
    if (refusal !== undefined && this.#ageMs() > AGE_MS_MAX) throw refusal;
  }

  /** One confirmation at a time serves all requests that wait. Resolves with their refusal if it fails. */
  #confirm(): Promise<HttpError | undefined> {
    this.#confirming ??= this.#source
      .confirm()
      .then(() => undefined, unconfirmed)
      .finally(() => {
        this.#confirming = undefined;
      });
    return this.#confirming;
  }

  /** Ends the in-flight requests whose principals were revoked or changed. Call when the table has changed. */
  sweep(): void {
    if (this.#underWay.size === 0) {
      this.#sweeping?.cancel();
      this.#sweeping = undefined;
      return;
    }
    const table = this.#source.table();
    for (const request of this.#underWay) this.#recheck(request, table);
  }

  #recheck(request: UnderWay, table: PrincipalTable): void {
    const { rights, isRevoked, end } = request;
    const stored = table.get(rights.id);
    const isValid = !isRevoked();
    if (isValid && equalRights(rights, rightsOf(rights.id, stored))) return;
    this.#underWay.delete(request);
    end(isValid ? "changed" : "revoked");
  }
}

/**
 * Where no token is needed, a token that comes over plain HTTP is still refused, so that its owner learns of
 * the leak.
 */
export function tokenOverPlain({ headers, encrypted }: Credentials): Authentication | undefined {
  const isBearer = !encrypted && bearerOf(headers.authorization ?? "") !== undefined;
  return isBearer ? refused(403, PLAIN) : undefined;
}

/** Whether the request comes from this machine, and so has never crossed a network. */
function isThisMachine(remoteAddress: string): boolean {
  return /^(?:::ffff:)?127\.|^::1$/.test(remoteAddress);
}

export function isGood(stored: StoredPrincipal | undefined, presented: Uint8Array, timeMs: number): boolean {
  return verifiersOf(stored, timeMs).some((verifier) => equalVerifiers(verifier, presented));
}

/** The stored verifiers of the currently valid keys and password. */
function verifiersOf(stored: StoredPrincipal | undefined, timeMs: number): readonly Uint8Array[] {
  if (stored === undefined) return [];
  const { verifier, former, passwordHash } = stored;
  return [
    verifier,
    ...(former !== undefined && timeMs < former.untilMs ? [former.verifier] : []),
    ...(passwordHash === undefined ? [] : [Buffer.from(passwordHash)]),
  ];
}

export function bearerOf(
  authorization: NonNullable<IncomingHttpHeaders["authorization"]>,
): string | undefined {
  return /^Bearer +(\S+) *$/i.exec(authorization)?.[1];
}

function refusedCertificate(why: string): Authentication {
  const remedy = "kvadm cert issue creates a new one; if the node has tls.ca, pass that CA with --ca";
  return refused(401, `the client certificate is not valid (${why}); ${remedy}`);
}

function refused(status: 401 | 403, message: string): Authentication {
  return { kind: "refused", status, message };
}

/** A lagging node, such as one with a full disk, reports that instead: the cluster has a leader and other nodes can serve. */
function unconfirmed(error: unknown): HttpError {
  const { code, message } =
    error instanceof KvdError && error.failure.code === "behind"
      ? error.failure
      : ({
          code: "no_leader",
          message: `no leader can confirm its list of principals; ${QUORUM_ADVICE}`,
        } as const);
  return new HttpError(503, code, `this node cannot currently verify tokens: ${message}`, {
    retryable: true,
    headers: { "Retry-After": "1" },
  });
}
