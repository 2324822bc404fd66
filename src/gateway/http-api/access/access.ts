import type { IncomingHttpHeaders } from "node:http";
import type { Subject } from "../../../core/kv/access/certified.ts";
import type { Rights } from "../../../core/kv/access/rights.ts";

/** The authenticated sender of a request. */
export interface Principal {
  /** Idempotency keys are scoped by this id. Empty when no token is needed. */
  readonly id: string;
  /** Undefined means unrestricted. */
  readonly rights: Rights | undefined;
  /** Whether its credential is no longer valid, according to the node's table of principals. */
  readonly isRevoked: () => boolean;
  /** For how many ms it is known to have lost no access to any key. */
  readonly keptAccessMs?: () => number;
  /** Resolves once that table is recent enough for a new request. Rejects with a 503 if no leader confirms it. */
  readonly refresh: () => Promise<void>;
  /** Calls `end` once when the principal is no longer valid or its permissions have changed, unless `until` has fired. */
  readonly whenRevoked: (end: (why: "revoked" | "changed") => void, until: AbortSignal) => void;
}

/** Proof of a successful etcd API login. */
export interface Login {
  readonly id: string;
  /** Whether the login credential matches this key verifier or password hash. */
  readonly proves: (verifier: Uint8Array) => Promise<boolean>;
}

/** The parts of a request that identify its sender. */
export interface Credentials {
  readonly headers: IncomingHttpHeaders;
  /** Used instead of the token in the headers. */
  readonly login?: Login | undefined;
  /** Whether the request came over TLS. Otherwise its token may have leaked. */
  readonly encrypted: boolean;
  readonly remoteAddress: string;
  /** The client certificate's subject, or the reason why TLS refused it. Undefined without a certificate. */
  readonly subject?: Subject | string | undefined;
  /** Whether that certificate has become invalid since the request arrived. */
  readonly hasLapsed?: () => boolean;
  /** Whether the route's access level is `status`. */
  readonly isForStatus?: boolean;
}

export type Authentication =
  | { readonly kind: "accepted"; readonly principal: Principal }
  | { readonly kind: "refused"; readonly status: 401 | 403; readonly message: string };

/** Authenticates a request before its body is read. */
export type Authenticate = (credentials: Credentials) => Promise<Authentication>;

/** The anonymous sender. */
export const ANONYMOUS: Principal = {
  id: "",
  rights: undefined,
  isRevoked: () => false,
  refresh: () => Promise.resolve(),
  whenRevoked: () => undefined,
};

/** The sender of a request to an `optional` route, if it has no valid credential. */
export const STRANGER: Principal = { ...ANONYMOUS };

/** Gives every request all permissions. For loopback only. */
export const acceptAnonymous: Authenticate = async () => ({ kind: "accepted", principal: ANONYMOUS });
