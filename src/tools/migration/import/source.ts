import { isIP } from "node:net";
import { connect } from "node:tls";
import { present } from "../../../core/base/assert.ts";
import { keyAfter } from "../../../core/base/bytes.ts";
import type { Job } from "../../../core/base/job.ts";
import { type Hint, hinted, ProgramError } from "../../../core/base/program-error.ts";
import { EtcdError, isEtcdError } from "../../../system/etcd-protocol/errors.ts";
import {
  GrpcClient,
  type GrpcOptions,
  type GrpcTls,
  type MethodName,
  type RequestOf,
  type ResponseOf,
} from "../../../system/etcd-protocol/grpc-client.ts";
import type { KeyValue } from "../../../system/etcd-protocol/messages.generated.ts";

/** Target page size. etcd limits pages only by key count, so the count is adjusted dynamically. */
const PAGE_BYTES = 4 * 2 ** 20;
/** Larger pages are aborted and retried with fewer keys. */
const PAGE_BYTES_MAX = 16 * 2 ** 20;
const FIRST_PAGE_KEYS = 16;
const PAGE_KEYS_MAX = 2000;
const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

/** etcd connection settings. */
export interface EtcdAccess {
  /** At least one. */
  readonly urls: readonly string[];
  /** PEM-encoded. */
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string };
  /** A pinned certificate (DER), accepted without verifying its issuer. */
  readonly pinned?: Buffer | undefined;
  readonly user: { readonly name: string; readonly password: string } | undefined;
}

/** Reads from a running etcd, with failover between endpoints. Methods reject with a `ProgramError`. */
export class EtcdSource {
  readonly #clients: readonly GrpcClient[];
  readonly #user: EtcdAccess["user"];
  readonly #options: GrpcOptions;
  /** Completed and pending logins, by client. */
  readonly #logins = new Map<GrpcClient, Promise<void>>();
  #current = 0;

  constructor({ urls, tls, pinned, user }: EtcdAccess, options: GrpcOptions) {
    this.#clients = urls.map(
      (url) => new GrpcClient(url, pinned && url.startsWith("https:") ? pinning(tls, pinned) : tls),
    );
    this.#user = user;
    this.#options = { ...options, responseBytesMax: PAGE_BYTES_MAX };
  }

  /** The current revision, and the number of keys. */
  async state(): Promise<{ readonly revision: number; readonly count: number }> {
    const { header, count } = await this.#call("KV.Range", { ...ALL_KEYS, countOnly: true }).catch(explain);
    return { revision: present(header, "etcd answers with a header").revision, count };
  }

  /** All keys at a revision, ascending. */
  async *keys(at: { readonly revision: number; readonly keysOnly?: boolean }): AsyncGenerator<KeyValue> {
    let key: Uint8Array = ALL_KEYS.key;
    for (let limit = FIRST_PAGE_KEYS; ;) {
      const page = await this.#call("KV.Range", { ...ALL_KEYS, ...at, key, limit }).catch((error: unknown) =>
        limit > 1 && error instanceof EtcdError && error.code === "ResourceExhausted"
          ? undefined
          : explain(error),
      );
      if (page === undefined) {
        limit = Math.ceil(limit / 8);
        continue;
      }
      yield* page.kvs;
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined) return;
      key = keyAfter(last.key);
      const bytes = page.kvs.reduce((sum, item) => sum + item.key.length + item.value.length, 0);
      limit = Math.min(PAGE_KEYS_MAX, 4 * limit, Math.ceil((limit * PAGE_BYTES) / bytes));
    }
  }

  /** A lease's remaining TTL, rounded up to a second. Undefined if it has expired. */
  async timeLeftMs(ID: bigint): Promise<number | undefined> {
    const { TTL, grantedTTL } = await this.#call("Lease.LeaseTimeToLive", { ID }).catch(explain);
    return TTL < 0 ? undefined : 1000 * Math.min(TTL + 1, grantedTTL);
  }

  /** etcd's data other than keys. A list is undefined if this user cannot read it. */
  async inventory() {
    const ask = <Name extends MethodName>(name: Name, request: RequestOf<Name>) =>
      this.#call(name, request).catch(() => undefined);
    return {
      leases: (await ask("Lease.LeaseLeases", {}))?.leases,
      users: (await ask("Auth.UserList", {}))?.users,
      roles: (await ask("Auth.RoleList", {}))?.roles,
    };
  }

  /** The member list, and the responding member's id and version. */
  async cluster() {
    const { members } = await this.#call("Cluster.MemberList", {}).catch(explain);
    const { header, version } = await this.#call("Maintenance.Status", {}).catch(explain);
    return { members, version, askedId: present(header, "etcd answers with a header").memberId };
  }

  /** Fetches an etcd snapshot from the endpoint that last responded. There is no timeout. */
  async *snapshot({ signal, onProgress }: Job): AsyncGenerator<Uint8Array> {
    const client = present(this.#clients[this.#current], "there is an endpoint");
    const stream = client.stream("Maintenance.Snapshot", { signal });
    stream.send({});
    stream.end();
    let bytes = 0;
    try {
      for await (const { blob, remainingBytes } of stream) {
        bytes += blob.length;
        onProgress(bytes / (bytes + remainingBytes), "fetching a snapshot of etcd");
        yield blob;
      }
    } catch (error) {
      explain(error);
    }
  }

  [Symbol.dispose](): void {
    this.close();
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  /** All requests are read-only, so they are safe to retry. Each endpoint gets two attempts. */
  async #call<Name extends MethodName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    for (let attempts = 1; ; attempts++) {
      const index = this.#current;
      const client = present(this.#clients[index], "there is an endpoint");
      const login = this.#logins.get(client) ?? this.#logIn(client);
      this.#logins.set(client, login);
      try {
        await login;
        return await client.call(name, request, this.#options);
      } catch (error) {
        const mayPass = isUnanswered(error) || isEtcdError(error, "invalidAuthToken");
        if (!mayPass || attempts === 2 * this.#clients.length) throw error;
        if (this.#logins.get(client) === login) this.#logins.delete(client);
        this.#current = (index + 1) % this.#clients.length;
      }
    }
  }

  async #logIn(client: GrpcClient): Promise<void> {
    if (this.#user === undefined) return;
    await client.authenticate(this.#user.name, this.#user.password, this.#options).catch((error: unknown) => {
      if (!isEtcdError(error, "authNotEnabled")) throw error;
    });
  }
}

/** OpenSSL does not accept a leaf certificate as a trust anchor, so check it here, before HTTP/2 sends anything. */
function pinning(tls: EtcdAccess["tls"], pinned: Buffer): GrpcTls {
  return {
    createConnection({ hostname, port }) {
      const host = hostname.replace(/^\[(.*)\]$/, "$1");
      const target = { host, port: Number(port || 443), ...(isIP(host) === 0 && { servername: host }) };
      const socket = connect({ ...tls, ...target, ALPNProtocols: ["h2"], rejectUnauthorized: false });
      return socket.once("secureConnect", () => {
        if (socket.authorized || socket.getPeerX509Certificate()?.raw.equals(pinned)) return;
        const error = new Error(
          `its certificate does not match the configuration (${socket.authorizationError})`,
        );
        // HTTP/2 aborts the process if the socket ends within this event. It sends its requests only in a later tick.
        process.nextTick(() => socket.destroy(error));
      });
    },
  };
}

function isUnanswered(error: unknown): boolean {
  return error instanceof EtcdError && (error.code === "Unavailable" || error.code === "DeadlineExceeded");
}

function explain(error: unknown): never {
  if (!(error instanceof EtcdError)) throw error;
  const [code, reason] = isUnanswered(error)
    ? (["etcd_unavailable", "notApplied"] as const)
    : (["etcd_refused", "refused"] as const);
  const [advice, hint] = adviceFor(error);
  const message = `cannot read etcd: ${error.message.trim()}${advice && `; ${advice}`}`;
  throw hinted(hint, new ProgramError(message, { reason, code, cause: error }));
}

function adviceFor(error: EtcdError): readonly [advice: string, hint?: Hint] {
  if (isUnanswered(error)) return ["check its address", "etcdTls"];
  if (isEtcdError(error, "compacted")) return ["stop the client that compacts it, and repeat the command"];
  if (isEtcdError(error, "authFailed")) return ["", "wrongLogin"];
  if (
    isEtcdError(error, "userEmpty") ||
    isEtcdError(error, "permissionDenied") ||
    /user name/.test(error.message)
  )
    return ["specify a user with read access to all keys, such as root", "etcdLogin"];
  return ["check it with etcdctl endpoint health"];
}
