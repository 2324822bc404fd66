import type { Timers } from "../../../core/base/seams.ts";
import { pause } from "../../../core/calls/pause.ts";
import { authorOf, keyTagIn } from "../../../core/kv/access/certified.ts";
import { isTrusted, type Rights, rightsOf, trustedRights } from "../../../core/kv/access/rights.ts";
import type { NodeView } from "../../../node/daemon/gateway-messages.ts";
import { EtcdError, etcdError, invalid, isEtcdError } from "../../../system/etcd-protocol/errors.ts";
import { matchesPassword, passwordBytes, warmUpPasswords } from "../../../system/io/passwords.ts";
import { parseToken, verifierOf } from "../../../system/io/principal-token.ts";
import {
  ANONYMOUS,
  type Authentication,
  type Credentials,
  type Principal,
} from "../../http-api/access/access.ts";
import {
  AGE_MS_MAX,
  Authenticator,
  bearerOf,
  CONFIRM_MS,
  isGood,
} from "../../http-api/access/authenticator.ts";
import type { OnRefused } from "../../http-api/access/connection-refusal.ts";
import type { NodePort } from "../../port/node-port.ts";
import type { EtcdApi } from "../services/service.ts";
import type { LocalNode } from "./local-node.ts";
import { LoginTokens } from "./login-token.ts";
import { type Attempt, PasswordChecks } from "./password-checks.ts";

/** How often a request awaiting that confirmation checks whether to keep waiting. */
const RECHECK_MS = 100;

/** Maximum table age for reusing a cached authentication result. */
const TRUSTED_MS = 400;

/** Information about a connection's peer. */
export type Peer = Omit<Credentials, "headers" | "login" | "isForStatus"> & {
  /** The reason all requests on this connection are rejected. */
  readonly refusal?: EtcdError | undefined;
};

export interface CallersOptions {
  /** Whether the cluster is encrypted. */
  readonly hasKeys: boolean;
  /** See the settings `etcd.client_cert`, `etcd.trust_authority`, `etcd.open_member_list` and `etcd.partial_auth`. */
  readonly clientCert?: "optional" | "required" | "unnamed";
  readonly trustsAuthority?: boolean;
  readonly hasOpenMemberList?: boolean;
  readonly allowsPartialAuth?: boolean;
  /** Whether this node serves HTTP without authentication. */
  readonly hasOpenHttp?: boolean;
  readonly onRefused?: OnRefused;
}

export interface EtcdCaller {
  readonly principal: Principal;
  /** The caller's permissions in the store. Undefined means unrestricted. */
  readonly rights: Rights | undefined;
}

/**
 * Identifies callers using the gateway's authenticator. While etcd authentication is disabled, *unchecked* callers have
 * all permissions: anyone in an unencrypted cluster and, with `trustsAuthority`, any client certificate.
 */
export class Callers {
  /** The anonymous caller for unauthenticated methods. It has no permissions. */
  readonly stranger: EtcdCaller = { principal: ANONYMOUS, rights: rightsOf("") };
  /** The caller of the other methods while authentication is disabled. It has all permissions. */
  readonly anyone: EtcdCaller = { principal: ANONYMOUS, rights: undefined };
  readonly isEncrypted: boolean;
  readonly #options: CallersOptions;
  readonly #port: NodePort;
  readonly #node: LocalNode;
  readonly #timers: Timers;
  readonly #authenticator: Authenticator;
  readonly #passwords: PasswordChecks;
  readonly #tokens: LoginTokens;
  #confirming: Promise<void> | undefined;
  /** Callers authenticated against `#view`, keyed by token or connection. */
  readonly #known = new Map<string | Peer, EtcdCaller>();
  #view: NodeView | undefined;
  readonly #trusted = new WeakMap<Peer, EtcdCaller>();

  constructor({ port, clock, timers }: EtcdApi, node: LocalNode, options: CallersOptions) {
    this.#port = port.with({ timeoutMs: CONFIRM_MS });
    this.#node = node;
    this.#timers = timers;
    this.#options = options;
    this.#authenticator = new Authenticator({
      table: () => node.principals(),
      confirm: () => this.#confirm(),
      timers,
    });
    node.listeners.add(() => this.#authenticator.sweep());
    warmUpFor(node.table.rows());
    node.listeners.add(({ principals = [] }) => warmUpFor(principals));
    this.#passwords = new PasswordChecks(clock, matchesPassword);
    this.#tokens = new LoginTokens(node, clock);
    this.isEncrypted = options.hasKeys;
  }

  get needsPrincipal(): boolean {
    return this.isEncrypted || this.#node.table.isAuthEnabled;
  }

  /** False from startup until a leader confirms the node's table. Until then, the table may be behind the log. */
  get wasConfirmed(): boolean {
    return this.#node.principals().ageMs !== undefined;
  }

  get canBeUnchecked(): boolean {
    return !this.isEncrypted || this.#options.trustsAuthority === true;
  }

  /** Why clients could get around `auth enable`, and the fix. Undefined if they cannot, or the operator accepts it. */
  get openPort(): string | undefined {
    if (this.#options.allowsPartialAuth) return undefined;
    if (!this.isEncrypted)
      return "an unencrypted cluster serves every local user on its own port: run kvadm cluster secure";
    return this.#options.hasOpenHttp ? "this node has http.auth: off: remove that setting" : undefined;
  }

  get hasOpenMemberList(): boolean {
    return this.#options.hasOpenMemberList === true;
  }

  /** With `--client-cert-auth` and auth enabled, etcd rejects JSON requests whose certificate has a common name. */
  checkForJson({ subject }: Peer): void {
    const isNamed = typeof subject === "object" && subject.CN && !keyTagIn(subject);
    if (isNamed && this.#options.clientCert === "required" && this.#node.table.isAuthEnabled)
      throw invalid(
        "over JSON, log in with a password and a certificate without a common name, as with etcd",
      );
  }

  /** Whether a caller with these permissions must now authenticate. */
  checks(rights: Rights | undefined): boolean {
    return this.#node.table.isAuthEnabled || (this.isEncrypted && !isTrusted(rights));
  }

  /** Returns the caller if it is unchecked. A certificate issued by kvadm always maps to its principal. */
  unchecked(peer: Peer): EtcdCaller | undefined {
    if (this.#node.table.isAuthEnabled) return undefined;
    if (!this.isEncrypted) return this.anyone;
    const { subject } = peer;
    if (!this.#options.trustsAuthority || typeof subject !== "object" || keyTagIn(subject)) return undefined;
    const known = this.#trusted.get(peer);
    if (known !== undefined) return known;
    const rights = trustedRights(authorOf(subject));
    const caller = { principal: { ...ANONYMOUS, rights }, rights };
    this.#trusted.set(peer, caller);
    return caller;
  }

  /** Whether the caller was admitted unchecked and authentication has since been enabled. */
  isFromBeforeAuth(caller: EtcdCaller): boolean {
    return this.#node.table.isAuthEnabled && (caller === this.anyone || isTrusted(caller.principal.rights));
  }

  /** Resolves once the table reflects all changes committed before this call. Rejects with `noLeader`. */
  async refresh(): Promise<void> {
    await this.#confirming?.catch(() => undefined);
    await this.#confirm().catch(() => Promise.reject(etcdError("noLeader")));
  }

  /** Resolves once no other listener authenticates requests with a table older than this call. */
  async outlastOtherTables(): Promise<void> {
    if (this.#node.view?.members.length !== 1) await pause(this.#timers, AGE_MS_MAX);
  }

  /**
   * Returns a token for a principal's password, or for the secret of its key. A leaderless node uses its last known
   * principals.
   */
  async logIn(attempt: Omit<Attempt, "hash">, rights: Rights | undefined): Promise<string> {
    const { name, password } = attempt;
    const isCurrent = this.#node.hasLeader || !this.wasConfirmed;
    if (isCurrent) await this.refresh();
    if (!this.checks(rights)) throw etcdError("authNotEnabled");
    const table = this.#node.principals();
    const key = [password, `${name}.${password}`].map(parseToken).find((token) => token?.id === name);
    if (key !== undefined && isGood(table.get(name), verifierOf(key), table.timeMs))
      return this.#tokens.issue({ ...key, verifier: verifierOf(key) });
    const hash = table.get(name)?.passwordHash;
    // An etcd snapshot may contain the hash of an empty password.
    const isRight = password !== "" && (await this.#passwords.check({ ...attempt, hash }));
    if (isRight && hash !== undefined)
      return this.#tokens.issue({ id: name, secret: passwordBytes(password), verifier: Buffer.from(hash) });
    // Clients treat a rejection as final, so it must not be based on stale data.
    if (isCurrent) {
      this.#options.onRefused?.(attempt.source, "its user name or password is wrong");
      throw etcdError("authFailed");
    }
    await this.refresh();
    return this.logIn(attempt, rights);
  }

  /** The caller, if it can be identified without hashing a token or waiting. */
  known(peer: Peer, token: string | undefined): EtcdCaller | undefined {
    const { ageMs = Number.POSITIVE_INFINITY } = this.#node.principals();
    if (ageMs > TRUSTED_MS) return undefined;
    return (
      this.unchecked(peer) ?? (this.#view === this.#node.view ? this.#known.get(token ?? peer) : undefined)
    );
  }

  /** A token takes precedence over the connection's certificate. `isForStatus` accepts an old table of principals. */
  async authenticate(peer: Peer, token: string | undefined, isForStatus = false): Promise<EtcdCaller> {
    if (!isForStatus && this.unchecked(peer) !== undefined)
      await this.#authenticator.becomeFresh().catch(() => Promise.reject(etcdError("noLeader")));
    const unchecked = this.unchecked(peer);
    if (unchecked !== undefined) return unchecked;
    const isNamed = peer.subject !== undefined && this.#options.clientCert !== "unnamed";
    if (token === undefined && !isNamed) {
      this.#options.onRefused?.(
        peer.remoteAddress,
        "it has neither a token nor a certificate that names a user",
      );
      throw etcdError("userEmpty");
    }
    let verdict = await this.#verify(peer, token, isForStatus);
    if (verdict.kind === "refused") {
      // The principal may be newer than the cached table. Clients treat a rejection as final, so confirm it first.
      await this.refresh();
      verdict = await this.#verify(peer, token, isForStatus);
    }
    if (verdict.kind === "refused") {
      if (typeof peer.subject !== "string" || token !== undefined)
        this.#options.onRefused?.(peer.remoteAddress, verdict.message);
      // etcd clients match this text and request a new token. Certificate errors need a human-readable reason instead.
      if (token !== undefined) throw etcdError("invalidAuthToken");
      throw new EtcdError("PermissionDenied", `kvd: ${verdict.message}`);
    }
    const { principal } = verdict;
    const caller = { principal, rights: principal.rights ?? this.stranger.rights };
    if (this.#view !== this.#node.view) this.#known.clear();
    this.#view = this.#node.view;
    this.#known.set(token ?? peer, caller);
    return caller;
  }

  /** Authenticates against a leader-confirmed table. Returns undefined if `shouldWait` becomes false first. */
  async authenticateConfirmed(
    peer: Peer,
    token: string | undefined,
    shouldWait: () => boolean,
  ): Promise<EtcdCaller | undefined> {
    let attempt: Promise<EtcdCaller | undefined> | undefined;
    while (shouldWait()) {
      attempt ??= this.authenticate(peer, token).catch(async (error: unknown) => {
        if (!isEtcdError(error, "noLeader")) throw error;
        await pause(this.#timers, RECHECK_MS);
        attempt = undefined;
        return undefined;
      });
      const caller = await Promise.race([attempt, pause(this.#timers, RECHECK_MS)]);
      if (caller !== undefined) return caller;
    }
    return undefined;
  }

  close(): void {
    this.#authenticator.close();
  }

  /** Refreshes the table, or joins a refresh in progress. */
  #confirm(): Promise<void> {
    this.#confirming ??= this.#port
      .read({ kind: "principals" })
      .then(async () => void (await this.#node.lookAgain()))
      .finally(() => {
        this.#confirming = undefined;
      });
    return this.#confirming;
  }

  /** Rejects when no leader confirms the table, or a password check is over a limit. */
  async #verify(peer: Peer, sent: string | undefined, isForStatus: boolean): Promise<Authentication> {
    const token = sent && (bearerOf(sent) ?? sent);
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const login = this.#tokens.loginOf(token ?? "", peer.remoteAddress);
    return this.#authenticator
      .authenticate({ ...peer, headers, login, isForStatus })
      .catch((error: unknown) => Promise.reject(error instanceof EtcdError ? error : etcdError("noLeader")));
  }
}

/** Clients allow little time for a login, and some never retry. A cluster without passwords saves the thread's memory. */
function warmUpFor(principals: NonNullable<NodeView["principals"]>): void {
  if (principals.some(({ principal }) => principal.passwordHash)) warmUpPasswords();
}
