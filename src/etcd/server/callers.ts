import type { Address, Timers } from "../../base/seams.ts";
import { pause } from "../../client/calls/pause.ts";
import type { Client } from "../../client/client.ts";
import { type Admission, ANONYMOUS, type Credentials, type Principal } from "../../gateway/access/access.ts";
import { Authenticator, bearerOf } from "../../gateway/access/authenticator.ts";
import { EtcdError, etcdError, isEtcdError } from "../protocol/errors.ts";
import type { Door } from "../protocol/service.ts";
import type { LocalNode, NodeView } from "./local-node.ts";

/** The time limit for confirming that the node's table of principals is current. */
const CONFIRM_MS = 2_000;

/** How often a call that waits for that confirmation checks whether it should still wait. */
const RECHECK_MS = 100;

/** While the table is this fresh, a caller that it has admitted is not checked again. */
const TRUSTED_MS = 400;

/** What a connection shows about its other end. */
export type Peer = Omit<Credentials, "headers" | "isForStatus">;

export interface Caller {
  readonly principal: Principal;
  /** Limited to the principal's rights. */
  readonly client: Client;
}

/** Finds out who makes a call, with the gateway's authenticator. */
export class Callers {
  /** The caller of a method that needs no principal. It has no rights, unless the cluster is plain. */
  readonly stranger: Caller;
  readonly #client: Client;
  readonly #node: LocalNode;
  readonly #timers: Timers;
  /** Undefined for a plain cluster, where everyone may do everything. */
  readonly #authenticator: Authenticator | undefined;
  readonly #confirm: () => Promise<unknown>;
  /** The callers that were admitted under `#view`, by their token or else by their connection. */
  readonly #admitted = new Map<string | Peer, Caller>();
  #view: NodeView | undefined;
  /** By the principal's stored record, so that a client goes when its principal does. */
  readonly #clients = new WeakMap<object, Client>();

  /** `address` is the node's. */
  constructor(
    { client, timers }: Door,
    node: LocalNode,
    { address, hasKeys }: { address: Address; hasKeys: boolean },
  ) {
    this.#client = client;
    this.#node = node;
    this.#timers = timers;
    let confirming: Promise<unknown> | undefined;
    const confirm = async (): Promise<void> => {
      await client.principals({ endpoint: address, timeoutMs: CONFIRM_MS });
      await node.lookAgain();
    };
    this.#confirm = () => {
      confirming ??= confirm().finally(() => {
        confirming = undefined;
      });
      return confirming;
    };
    const source = { table: () => node.principals(), confirm, timers };
    this.#authenticator = hasKeys ? new Authenticator(source) : undefined;
    const nobody = { id: "", role: undefined, prefix: new Uint8Array(0) };
    this.stranger = { principal: ANONYMOUS, client: hasKeys ? client.limitedTo(nobody) : client };
  }

  get needsPrincipal(): boolean {
    return this.#authenticator !== undefined;
  }

  /** The caller, if it can be told without hashing a token or waiting. */
  known(peer: Peer, token: string | undefined): Caller | undefined {
    if (this.#authenticator === undefined) return this.stranger;
    const { ageMs = Number.POSITIVE_INFINITY } = this.#node.principals();
    const isCurrent = this.#view === this.#node.view && ageMs <= TRUSTED_MS;
    return isCurrent ? this.#admitted.get(token ?? peer) : undefined;
  }

  /** A token wins over the connection's certificate. `isForStatus` accepts an old table of principals. */
  async admit(peer: Peer, token: string | undefined, isForStatus = false): Promise<Caller> {
    const headers = token === undefined ? {} : { authorization: `Bearer ${bearerOf(token) ?? token}` };
    if (token === undefined && peer.subject === undefined) throw etcdError("userEmpty");
    let admission = await this.#authenticate({ ...peer, headers, isForStatus });
    if (admission.kind === "refused") {
      // The principal may be newer than the door's copy of the table. Clients take a refusal as final, so it must be certain.
      await this.#confirm().catch(() => Promise.reject(etcdError("noLeader")));
      admission = await this.#authenticate({ ...peer, headers, isForStatus });
    }
    if (admission.kind === "refused") {
      // etcd's clients know this text, and ask for a new token. For a certificate, a person has to learn the reason.
      if (token !== undefined) throw etcdError("invalidAuthToken");
      throw new EtcdError("PermissionDenied", `kvd: ${admission.message}`);
    }
    const caller = { principal: admission.principal, client: this.#clientOf(admission.principal) };
    if (this.#view !== this.#node.view) this.#admitted.clear();
    this.#view = this.#node.view;
    this.#admitted.set(token ?? peer, caller);
    return caller;
  }

  /** Admits the caller by a table that a leader has confirmed. Undefined if `shouldWait` turns false first. */
  async admitConfirmed(
    peer: Peer,
    token: string | undefined,
    shouldWait: () => boolean,
  ): Promise<Caller | undefined> {
    let attempt: Promise<Caller | undefined> | undefined;
    while (shouldWait()) {
      attempt ??= this.admit(peer, token).catch(async (error: unknown) => {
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
    this.#authenticator?.close();
  }

  /** The authenticator rejects only when no leader confirms the table. */
  async #authenticate(credentials: Credentials): Promise<Admission> {
    const admission = await this.#authenticator?.authenticate(credentials).catch(() => undefined);
    if (admission === undefined) throw etcdError("noLeader");
    return admission;
  }

  #clientOf({ id, rights }: Principal): Client {
    const stored = this.#node.principals().get(id);
    if (rights === undefined || stored === undefined) return this.stranger.client;
    const client = this.#clients.get(stored) ?? this.#client.onBehalfOf({ rights });
    this.#clients.set(stored, client);
    return client;
  }
}
