import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { DetailedPeerCertificate, Server, TLSSocket } from "node:tls";
import type { MetricEntry } from "../../../core/base/metrics.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { authorOf, refusalText, type Subject } from "../../../core/kv/access/certified.ts";
import { type TlsPair, Trust } from "../../../system/certificates/trust.ts";
import { handshakeFailure, type OnRefused } from "./connection-refusal.ts";

/** A certificate counts as in use for this long after its last connection, unless one with the same name replaces it. */
const IN_USE_MS = 25 * 3_600_000;
const CLOSED_MAX = 1_000;

interface Verified {
  readonly subject: Subject;
  readonly chain: readonly X509Certificate[];
  untilMs: number;
  /** Set if the listener no longer trusts the certificate. */
  refusal?: string | undefined;
}

/**
 * Identifies the client of each TLS connection, for HTTPS and the etcd listener. A connection gets its identity in the
 * handshake. The identity lapses when a certificate of its chain expires, is revoked, or loses the port's trust.
 */
export class TlsIdentities {
  readonly #server: Server;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #verified = new Map<Socket, Verified>();
  readonly #refusals = new WeakMap<Socket, string>();
  /** The last closed connection for each name, so that a nightly job's certificate still counts as in use. */
  readonly #closed = new Map<string, { readonly untilMs: number; readonly closedMs: number }>();
  readonly #onRefused: OnRefused;
  #trust: Trust;

  /** The server must have been created with the `serverOptions` of this pair's `Trust`. */
  constructor(server: Server, pair: TlsPair, clock: Pick<Clock, "wallMs">, onRefused: OnRefused) {
    this.#onRefused = onRefused;
    this.#server = server;
    this.#clock = clock;
    this.#trust = new Trust(pair);
    server.prependListener("secureConnection", (socket) => this.#identify(socket));
    // A closed TLS socket has no address. The TCP socket below it remembers the one that the intake has asked for.
    server.prependListener("tlsClientError", (error: Error, socket: TLSSocket & { _parent?: Socket }) =>
      onRefused(socket._parent?.remoteAddress ?? socket.remoteAddress, handshakeFailure(error)),
    );
  }

  /** New connections get this certificate. Open connections are also verified against its CAs. */
  renew(pair: TlsPair): void {
    const trust = new Trust(pair);
    this.#server.setSecureContext(trust.serverOptions);
    this.#trust = trust;
    for (const verified of this.#verified.values()) {
      verified.refusal = trust.refusalOf(verified.chain);
      verified.untilMs = verified.refusal === undefined ? trust.acceptsUntilMs(verified.chain) : 0;
    }
  }

  /** The client certificate's subject, or the reason why it is not valid now. Undefined without a certificate. */
  subjectOf(socket: Socket): Subject | string | undefined {
    const verified = this.#verified.get(socket);
    if (verified === undefined) return this.#refusals.get(socket);
    if (!this.hasLapsed(socket)) return verified.subject;
    const reason = verified.untilMs === 0 ? "its CA is no longer trusted" : "CERT_HAS_EXPIRED";
    return refusalText(verified.subject, verified.refusal ?? reason);
  }

  hasLapsed(socket: Socket): boolean {
    return (this.#verified.get(socket)?.untilMs ?? Infinity) < this.#clock.wallMs();
  }

  get lapsed(): readonly Socket[] {
    return [...this.#verified.keys()].filter((socket) => this.hasLapsed(socket));
  }

  /** The metric for the earliest expiry of a client certificate in use, in Unix ms. Its name ends in the common name. */
  get statusMetrics(): readonly MetricEntry[] {
    const sinceMs = this.#clock.wallMs() - IN_USE_MS;
    const [first] = [
      ...[...this.#verified.values()].map(({ subject, untilMs }) => [authorOf(subject), untilMs] as const),
      ...[...this.#closed].flatMap(([name, one]) =>
        one.closedMs > sinceMs ? [[name, one.untilMs] as const] : [],
      ),
    ]
      .filter(([, untilMs]) => untilMs > 0)
      .sort((one, other) => one[1] - other[1]);
    return first === undefined ? [] : [[`client_expiry_ms:${first[0]}`, first[1]]];
  }

  #refuse(socket: TLSSocket, refusal: string): void {
    this.#refusals.set(socket, refusal);
    this.#onRefused(socket.remoteAddress, `its certificate is not accepted: ${refusal}`);
  }

  #identify(socket: TLSSocket): void {
    // The object is empty if there is no certificate, and null once the connection is closed.
    const shown = socket.getPeerCertificate(socket.authorized) as DetailedPeerCertificate | null;
    if (shown?.subject === undefined) return;
    // If there are several common names, etcd uses the last.
    const subject = { OU: shown.subject.OU, CN: [shown.subject.CN].flat().at(-1) };
    if (!socket.authorized)
      return this.#refuse(
        socket,
        refusalText(subject, this.#trust.explain(String(socket.authorizationError), shown.ext_key_usage)),
      );
    const links = new Set<DetailedPeerCertificate>();
    // Root certificates are self-signed.
    for (let link = shown; link !== undefined && !links.has(link); link = link.issuerCertificate)
      links.add(link);
    const chain = [...links].map(({ raw }) => new X509Certificate(raw));
    const refusal = this.#trust.refusalOf(chain);
    if (refusal !== undefined) return this.#refuse(socket, refusalText(subject, refusal));
    const verified = { subject, chain, untilMs: this.#trust.acceptsUntilMs(chain) };
    const name = authorOf(subject);
    this.#verified.set(socket, verified);
    this.#closed.delete(name);
    socket.once("close", () => {
      this.#verified.delete(socket);
      const [oldest = name] = this.#closed
        .set(name, { untilMs: verified.untilMs, closedMs: this.#clock.wallMs() })
        .keys();
      if (this.#closed.size > CLOSED_MAX) this.#closed.delete(oldest);
    });
  }
}
