// The process of the etcd door. The node starts it, and `door-supervisor.ts` is the other end of its messages.

import { closeSync, readdirSync, readlinkSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import { formatEndpoint } from "../../client/endpoint-text.ts";
import { streamClients } from "../../client/stream-client.ts";
import { unreachable } from "../../core/base/assert.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { DoorServer } from "../../front/etcd/server/door-server.ts";
import type { NodeView } from "../../front/etcd/server/local-node.ts";
import { SocketStream } from "../../system/io/socket-stream.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import { SystemTimers } from "../../system/io/system-timers.ts";
import { snapshotMethod } from "../../tools/migration/snapshot/snapshot-service.ts";
import type { Log } from "../runtime/log.ts";
import { type DoorSetup, type FromDoor, STREAM_DESCRIPTOR, type ToDoor } from "./door-messages.ts";
import { paceCollections } from "./memory.ts";
import { readTls, watchTls } from "./tls-files.ts";

let server: DoorServer | undefined;
let onView: ((view: NodeView) => void) | undefined;

/** If the node is gone, the message is lost, and `disconnect` ends this process. */
const send = (message: FromDoor): unknown => process.send?.(message, undefined, undefined, () => {});
const log: Log = (...line) => void send({ kind: "log", line });

async function open({ config, address, dataDirectory, hasKeys }: DoorSetup): Promise<void> {
  const tls = config.tls && readTls(config.tls);
  const stream = new SocketStream();
  stream.attach(new Socket({ fd: STREAM_DESCRIPTOR }));
  const [clock, timers] = [new SystemClock(), new SystemTimers()];
  const { unsharded: client } = streamClients(stream, address, { clock, timers, random: new SystemRandom() });
  const onFault = (error: unknown): void => {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    log("error", "etcd_fault", { detail: detail.replaceAll("\n", " | ") });
  };
  server = new DoorServer(
    { client, clock, timers },
    {
      address,
      hasKeys,
      tls,
      clientCert: config.clientCert,
      trustsAuthority: config.trustsAuthority,
      hasOpenMemberList: config.hasOpenMemberList,
      version: config.version,
      txnOperationsMax: config.txnOperationsMax,
      askNode,
      onFault,
      snapshot: snapshotMethod({ address, dataDirectory }),
    },
  );
  const { listen, metricsListen } = config;
  await server.listen(listen).catch(bindFailure(listen, "etcd.listen"));
  if (metricsListen !== undefined)
    await server.listenForMetrics(metricsListen).catch(bindFailure(metricsListen, "etcd.metrics_listen"));
  const paths = config.tls;
  if (paths === undefined) return;
  watchTls(paths, timers, {
    onPair: (pair) => {
      server?.renewTls(pair);
      log("info", "etcd_certificate_renewed", { cert: paths.cert });
    },
    onProblem: (reason) => log("error", "etcd_certificate_kept", { reason }),
  });
}

function askNode(): Promise<NodeView> {
  const { user, system } = process.cpuUsage();
  const figures = new Map(server?.figures)
    .set("etcd_cpu_ms", (user + system) / 1_000)
    .set("etcd_rss_bytes", process.memoryUsage.rss());
  send({ kind: "look", figures });
  return new Promise((resolve) => {
    onView = resolve;
  });
}

function bindFailure(address: Address, setting: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    const why = error.code === "EADDRINUSE" ? "the port is in use" : (error.code ?? error.message);
    throw new Error(
      `cannot listen on ${formatEndpoint(address)} for etcd's clients: ${why}; choose another with ${setting}, or set it to off`,
    );
  };
}

async function onMessage(message: ToDoor): Promise<unknown> {
  switch (message.kind) {
    case "open":
      return open(message.setup).then(
        () => send({ kind: "listening" }),
        (error: Error) =>
          send({
            kind: "failed",
            code: error instanceof ProgramError ? "tls" : "bind",
            reason: error.message,
          }),
      );
    case "view":
      return onView?.(message.view);
    case "close":
      return close();
    default:
      return unreachable(message);
  }
}

async function close(): Promise<never> {
  await server?.close();
  process.exit(0);
}

/** Only Linux has these files, and the door also works without this. */
function separateFromNode(): void {
  const attempt = <Result>(act: () => Result): Result | undefined => {
    try {
      return act();
    } catch {
      return undefined;
    }
  };
  // A machine that runs out of memory should lose the door, not the node.
  attempt(() => writeFileSync("/proc/self/oom_score_adj", "500"));
  // A child inherits LMDB's files. A state that the node has replaced would keep its space on the disk.
  for (const descriptor of attempt(() => readdirSync("/proc/self/fd")) ?? []) {
    const path = attempt(() => readlinkSync(`/proc/self/fd/${descriptor}`));
    if (path?.includes("/data.mdb")) closeSync(Number(descriptor));
  }
}

process.title = "kvd-etcd-door";
separateFromNode();
paceCollections();
// A terminal sends these to the node too, which decides what they mean.
for (const signal of ["SIGINT", "SIGHUP"]) process.on(signal, () => {});
process.on("SIGTERM", () => void close());
process.on("disconnect", () => process.exit(0));
process.on("message", (message: ToDoor) => void onMessage(message));
