import { createPrivateKey, type KeyObject } from "node:crypto";
import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { request } from "node:http";
import { connect, type Socket } from "node:net";
import { basename, dirname, join } from "node:path";
import { connect as connectTls } from "node:tls";
import type { Job } from "../../../core/base/job.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { EtcdError, isEtcdError, NoAnswerError } from "../../../system/etcd-protocol/errors.ts";
import { GrpcClient } from "../../../system/etcd-protocol/grpc-client.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { showKey } from "../../../system/text/key-text.ts";
import type { EtcdFlags } from "./etcd-flags.ts";
import type { Login } from "./live-etcd.ts";
import { namesIn } from "./machine.ts";

// A dry run sends etcd and kvd the same requests with each credential on this machine, and compares which are accepted.
// The requests have no effect: the write is a transaction whose condition never holds.

/** A store's port on this machine. */
export interface Port extends Address {
  readonly isTls: boolean;
}

export interface Caller {
  /** The name that the operator uses to accept a difference. */
  readonly name: string;
  readonly title: string;
  readonly pair: Pair | undefined;
  readonly user: Login["user"];
}

export interface Difference {
  readonly name: string;
  readonly text: string;
}

interface Pair {
  readonly cert: string;
  readonly key: string;
}

/** True if the request is allowed, otherwise the rejection reason. Undefined if the store has no such interface. */
type Answer = true | string | undefined;
type Answers = ReadonlyMap<string, Answer>;

const PROBE_KEY = Buffer.from("kvadm move");
const ANSWER_MS = 10_000;
const ATTEMPTS = 3;
const PAIRS_MAX = 24;
const PEM_BYTES_MAX = 64 * 1024;
const REFUSALS = ["PermissionDenied", "Unauthenticated", "InvalidArgument", "FailedPrecondition", "Unknown"];

/** An anonymous client, each certificate and key pair next to etcd's, and each of these combined with the password. */
export function callersOf(flags: EtcdFlags, { tls: { cert, key }, user }: Login): readonly Caller[] {
  const named = cert === undefined || key === undefined ? [] : [["certificate", { cert, key }] as const];
  const shown = [
    { name: "anonymous", title: "without a certificate", pair: undefined },
    ...[...named, ...pairsBeside(flags)].slice(0, PAIRS_MAX).map(([path, pair]) => ({
      name: basename(path),
      title: path === "certificate" ? "with your certificate" : `with '${path}'`,
      pair,
    })),
  ];
  return shown.flatMap((one) => [
    { ...one, user: undefined },
    ...(user === undefined ? [] : [{ ...one, user, title: `${one.title}, as ${user.name}` }]),
  ]);
}

function pairsBeside(flags: EtcdFlags): readonly (readonly [path: string, pair: Pair])[] {
  if (!flags.has("cert-file")) return [];
  const directories = new Set(
    [...flags].flatMap(([flag, path]) => (/(?:cert|key|ca)-file$/.test(flag) ? dirname(path) : [])),
  );
  const paths = [...directories].flatMap((directory) => [
    ...namesIn(directory).map((name) => join(directory, name)),
    // kubeadm keeps this pair one level up.
    ...["crt", "key"].map((ending) => join(dirname(directory), `apiserver-etcd-client.${ending}`)),
  ]);
  const files = [...new Set(paths)].flatMap((path) => pemAt(path) ?? []);
  const pairs = files.flatMap(({ path, chain }) => {
    const [own] = chain;
    const key = files.find(({ key }) => key !== undefined && own?.checkPrivateKey(key))?.key;
    // CA keys are used only for signing.
    if (key === undefined || (own?.ca && path === flags.get("trusted-ca-file"))) return [];
    return [
      [path, { cert: chain.join(""), key: `${key.export({ type: "pkcs8", format: "pem" })}` }] as const,
    ];
  });
  return pairs.filter(([, { cert }], index) => pairs.findIndex(([, other]) => other.cert === cert) === index);
}

/** Undefined unless the file has certificates or a key, and nothing that is damaged or encrypted. */
function pemAt(
  path: string,
): { path: string; chain: ReturnType<typeof certificatesIn>; key: KeyObject | undefined } | undefined {
  try {
    const stats = statSync(path);
    if (!/\.(?:pem|crt|cert?|key)$/.test(path) || !stats.isFile() || stats.size > PEM_BYTES_MAX)
      return undefined;
    const text = readFileSync(path, "latin1");
    const key = text.includes("PRIVATE KEY-----")
      ? createPrivateKey({ key: text, passphrase: "" })
      : undefined;
    return { path, chain: certificatesIn(text), key };
  } catch {
    return undefined;
  }
}

/** Whether the address accepts connections. */
export async function accepts({ host, port }: Address): Promise<boolean> {
  const socket = connect({ host, port, timeout: ANSWER_MS });
  socket.on("timeout", () => socket.destroy(new Error("no answer")));
  return once(socket, "connect")
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** Reads and writes `keys`, plus one unused key. Rejects with a ProgramError if a store is not serving. */
export async function differencesOf(
  ports: { readonly etcd: Port; readonly kvd: Port },
  callers: readonly Caller[],
  keys: readonly Uint8Array[],
  job: Job,
): Promise<readonly Difference[]> {
  const differences: Difference[] = [];
  let isAnyLetIn = false;
  for (const [index, caller] of callers.entries()) {
    job.onProgress(index / callers.length, "comparing the responses of etcd and kvd");
    const differing = async (): Promise<readonly string[]> => {
      const [etcd, kvd] = await Promise.all(
        (["etcd", "kvd"] as const).map((store) =>
          answersOf(store, ports[store], caller, { keys, signal: job.signal }),
        ),
      );
      return [...(etcd ?? [])].flatMap(([question, one]) => {
        const other = kvd?.get(question);
        isAnyLetIn ||= one === true && question.startsWith("read");
        if (one === undefined || other === undefined || (one === true) === (other === true)) return [];
        return one === true
          ? `etcd lets a client ${question}, and kvd does not (${other})`
          : `kvd lets a client ${question}, and etcd does not (${one})`;
      });
    };
    // A dropped connection looks like a rejection, so a difference must be seen twice.
    const [text, ...more] = (await differing()).length === 0 ? [] : await differing();
    const others = more.length === 0 ? "" : `; ${more.length} more responses differ`;
    if (text !== undefined)
      differences.push({ name: caller.name, text: `${caller.title}, ${text}${others}` });
  }
  if (!isAnyLetIn)
    job.onNote(
      "etcd rejected every test client, so only rejections were compared: specify a user or a certificate",
    );
  return differences;
}

async function answersOf(
  store: string,
  port: Port,
  { pair, user }: Caller,
  { keys, signal }: { readonly keys: readonly Uint8Array[]; readonly signal: AbortSignal },
): Promise<Answers> {
  // The port is on this machine, and the server's certificate need not name this address.
  const open = (protocol: string): Socket =>
    port.isTls
      ? connectTls({ ...port, ...pair, ALPNProtocols: [protocol], rejectUnauthorized: false })
      : connect(port);
  using client = new GrpcClient(`${port.isTls ? "https" : "http"}://${formatEndpoint(port)}`, {
    createConnection: () => open("h2"),
  });
  const options = { timeoutMs: ANSWER_MS, signal, metadata: {} as Record<string, string> };
  const answers = new Map<string, Answer>();
  const ask = async (question: string, call: () => Promise<unknown>) =>
    answers.set(question, await answerOf(store, port, call));
  if (user !== undefined)
    await ask("log in", async () => {
      options.metadata["token"] = (await client.call("Auth.Authenticate", user, options)).token;
    });
  for (const key of [PROBE_KEY, ...keys]) {
    const never = { key, target: "VERSION", result: "LESS", version: 0 } as const;
    await ask(`read '${showKey(key)}'`, () => client.call("KV.Range", { key, countOnly: true }, options));
    await ask(`write '${showKey(key)}'`, () =>
      client.call("KV.Txn", { compare: [never], success: [{ requestPut: { key } }] }, options),
    );
  }
  await ask("manage users", () => client.call("Auth.UserList", {}, options));
  const { token } = options.metadata;
  const post = (path: string, body: object) =>
    overJson(() => open("http/1.1"), { path, body, token, signal });
  answers.set("read over JSON", await post("/v3/kv/range", { key: PROBE_KEY.toString("base64") }));
  answers.set("list the members over JSON", await post("/v3/cluster/member/list", {}));
  if (await accepts(port)) return answers;
  throw notServing(store, "its port has closed");
}

async function answerOf(store: string, port: Port, call: () => Promise<unknown>): Promise<Answer> {
  for (let attempts = 1; ; attempts++) {
    const error: unknown = await call().then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    // A full store checks permissions before rejecting a write.
    if (error === undefined || isEtcdError(error, "noSpace")) return true;
    if (!(error instanceof EtcdError)) throw error;
    if (isEtcdError(error, "authNotEnabled")) return undefined;
    if (REFUSALS.includes(error.code)) return error.message.trim();
    if (port.isTls && error instanceof NoAnswerError) return "it aborts the handshake";
    if (attempts === ATTEMPTS || error.code === "Canceled") throw notServing(store, error.message);
  }
}

async function overJson(
  createConnection: () => Socket,
  {
    path,
    body,
    token,
    signal,
  }: {
    readonly path: string;
    readonly body: object;
    readonly token: string | undefined;
    readonly signal: AbortSignal;
  },
): Promise<Answer> {
  const headers = token === undefined ? {} : { authorization: token };
  const sent = request({ createConnection, method: "POST", path, headers, signal, timeout: ANSWER_MS });
  try {
    sent.on("timeout", () => sent.destroy()).on("error", () => undefined);
    const [{ statusCode: status }] = await once(sent.end(JSON.stringify(body)), "response");
    // etcd's gateway may be off, or unable to reach etcd itself.
    return status === 200 || ([400, 401, 403].includes(status) ? `status ${status}` : undefined);
  } catch {
    return undefined;
  } finally {
    sent.destroy();
  }
}

export function notServing(store: string, why: string): ProgramError {
  const message = `${store} is not serving, so there is nothing to compare: ${why}`;
  return new ProgramError(message, { reason: "notApplied", code: `${store}_unavailable` });
}
