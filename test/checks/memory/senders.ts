// The clients of the HTTP and etcd ports share one encoded request and discard the responses, so that they can outpace a node.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { connect } from "node:http2";
import { connect as connectTcp } from "node:net";
import { openClient } from "../../../src/client/open.ts";
import { present } from "../../../src/core/base/assert.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { encodeFrame, type Fields } from "../../../src/system/etcd-protocol/codec.ts";
import { toJson } from "../../../src/system/etcd-protocol/json-codec.ts";
import { METHODS } from "../../../src/system/etcd-protocol/messages.generated.ts";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import type { Case, EtcdRequest, HttpRequest } from "./cases.ts";

export const SERVED = "ok";
/** The outcome of a request that was still open when its round ended. */
const OPEN = "open";
/** With many connections, each HTTP request has its own. The other interfaces spread theirs over this many. */
export const CONNECTIONS = 50;

export interface Round {
  readonly cluster: DevCluster;
  readonly count: number;
  readonly isSpread: boolean;
  /** Ends the requests, and closes their connections. */
  readonly signal: AbortSignal;
  /** Call when the clients are ready. */
  readonly begin: () => void;
}

/** Resolves to the outcome of each request. */
export type Send = (round: Round) => Promise<readonly string[]>;

export function sendersOf({ library, http, etcd, isGrpcOnly }: Case): Readonly<Record<string, Send>> {
  return {
    ...(library && { library: (round) => byLibrary(library, round) }),
    ...(http && {
      http: (round) => (round.isSpread || round.count === 1 ? byHttp : byPipeline)(http(), round),
    }),
    ...(etcd && { grpc: (round) => byEtcd(etcd(), round, false) }),
    ...(etcd && !isGrpcOnly && { json: (round) => byEtcd(etcd(), round, true) }),
  };
}

export function times<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

export function outcomeOf(request: Promise<unknown>): Promise<string> {
  return request.then(
    () => SERVED,
    (error: unknown) => (error instanceof KvdError ? error.failure.code : `${error}`),
  );
}

async function byLibrary(
  send: NonNullable<Case["library"]>,
  { cluster, count, isSpread, signal, begin }: Round,
) {
  const clients = await Promise.all(
    times(isSpread ? CONNECTIONS : 1, () => openClient({ ...cluster.access, timeoutMs: 30_000 })),
  );
  begin();
  const outcomes: Promise<string>[] = [];
  // Encoding the largest requests takes the library longer than a round.
  while (outcomes.length < count && !signal.aborted) {
    const client = present(clients[outcomes.length % clients.length], "there is a client");
    outcomes.push(
      outcomeOf(send(client, { signal })).then((outcome) =>
        outcome !== SERVED && signal.aborted ? OPEN : outcome,
      ),
    );
    if (outcomes.length % CONNECTIONS === 0) await new Promise(setImmediate);
  }
  return Promise.all(outcomes).finally(() => {
    for (const client of clients) client.close();
  });
}

function httpOf({ line, body = "", accept = "application/json" }: HttpRequest, cluster: DevCluster) {
  const [method = "", path = ""] = line.split(" ");
  const bytes = Buffer.from(body);
  const headers = {
    Authorization: `Bearer ${readFileSync(cluster.keyFile ?? "", "utf8").trim()}`,
    Accept: accept,
    "Content-Length": bytes.length,
    ...(typeof body === "string" && body !== "" && { "Content-Type": "application/json" }),
  };
  const { hostname: host, port } = new URL(cluster.urls()[0] ?? "");
  return { method, path, headers, bytes, host, port: Number(port) };
}

/** Reports that a stream is served once it has sent `bytes`. It stays open, as a watcher's does. */
function counter(bytes = Number.POSITIVE_INFINITY, resolve: (outcome: string) => void) {
  let left = bytes;
  return ({ length }: Buffer): void => {
    left -= length;
    if (left <= 0) resolve(SERVED);
  };
}

function byHttp(asked: HttpRequest, { cluster, count, signal, begin }: Round): Promise<string[]> {
  begin();
  const { bytes, ...options } = httpOf(asked, cluster);
  const send = (resolve: (outcome: string) => void): void => {
    const onCut = (): void => resolve(signal.aborted ? OPEN : "cut");
    const headers = { ...options.headers, Connection: "keep-alive" };
    // Without an agent, the connection stays open after the response.
    const createConnection = () =>
      connectTcp({ host: options.host, port: options.port, signal }).on("error", onCut);
    request({ ...options, headers, createConnection }, (response) => {
      const status = response.statusCode ?? 0;
      response.on("data", counter(status < 300 ? asked.bytes : undefined, resolve)).on("error", onCut);
      response.on("end", () => resolve(status >= 300 ? `${status}` : asked.bytes ? "reset" : SERVED));
    })
      .on("error", onCut)
      .end(bytes);
  };
  return Promise.all(times(count, () => new Promise<string>(send)));
}

function byPipeline(asked: HttpRequest, { cluster, count, signal, begin }: Round): Promise<string[]> {
  begin();
  const { method, path, headers, bytes, host, port } = httpOf(asked, cluster);
  const fields = Object.entries({ ...headers, Host: host }).map(([name, value]) => `${name}: ${value}\r\n`);
  const message = Buffer.concat([Buffer.from(`${method} ${path} HTTP/1.1\r\n${fields.join("")}\r\n`), bytes]);
  const socket = connectTcp({ host, port, signal }).on("error", () => {});
  for (let sent = 0; sent < count; sent++) socket.write(message);
  const outcomes: string[] = [];
  socket.on("data", (chunk: Buffer) => {
    for (const [, status = ""] of chunk.toString("latin1").matchAll(/HTTP\/1\.1 (\d{3})/g))
      outcomes.push(status < "300" ? SERVED : status);
    if (outcomes.length === count) socket.destroy();
  });
  return new Promise((resolve) =>
    socket.on("close", () => resolve(times(count, (at) => outcomes[at] ?? (signal.aborted ? OPEN : "cut")))),
  );
}

async function byEtcd(
  asked: EtcdRequest,
  { cluster, count, isSpread, signal, begin }: Round,
  isJson: boolean,
): Promise<string[]> {
  const method = present(
    METHODS.find(({ service, name }) => `${service}.${name}` === asked.method),
    "the method exists",
  );
  const body = isJson
    ? Buffer.from(JSON.stringify(toJson(method.request, asked.request as Fields)))
    : encodeFrame(method.request, asked.request);
  const headers = {
    ":method": "POST",
    ":path": isJson ? `/v3${method.jsonPaths[0]}` : method.path,
    "content-type": isJson ? "application/json" : "application/grpc",
  };
  const files = present(cluster.certificateFiles, "the cluster is encrypted");
  const tls = {
    ca: readFileSync(files.authority),
    cert: readFileSync(files.admin),
    key: readFileSync(files.admin),
  };
  const options = {
    ...tls,
    maxSessionMemory: 8192,
    peerMaxConcurrentStreams: count,
    settings: { initialWindowSize: 2 ** 22 },
  };
  const sessions = times(isSpread ? Math.min(CONNECTIONS, count) : 1, () => {
    const session = connect(
      cluster.etcdUrls()[0] ?? "",
      options,
      () => session.destroyed || session.setLocalWindowSize(2 ** 24),
    );
    signal.addEventListener("abort", () => session.destroy());
    return session.on("error", () => {});
  });
  await Promise.all(sessions.map((session) => once(session, "remoteSettings")));
  begin();
  const send = (at: number, resolve: (outcome: string) => void): void => {
    const stream = present(sessions[at % sessions.length], "there is a session").request(headers);
    let outcome = "cut";
    const onHeaders = ({ ":status": status = 200, "grpc-status": code }: NodeJS.Dict<unknown>): void => {
      if (status !== 200) resolve(`${status}`);
      else if (code !== undefined) resolve(code === "0" ? SERVED : `grpc ${code}`);
      else if (isJson && asked.bytes === undefined) outcome = SERVED;
    };
    stream.on("response", onHeaders).on("trailers", onHeaders).on("data", counter(asked.bytes, resolve));
    stream
      .on("error", () => {})
      .on("close", () => resolve(signal.aborted ? OPEN : stream.rstCode === 0 ? outcome : "cut"));
    stream.end(body);
  };
  return Promise.all(times(count, (at) => new Promise<string>((resolve) => send(at, resolve))));
}
