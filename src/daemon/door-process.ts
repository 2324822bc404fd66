// The process of the etcd door. The node starts it, and `door-supervisor.ts` is the other end of its messages.
import { writeFileSync } from "node:fs";
import { unreachable } from "../base/assert.ts";
import { ProgramError } from "../cli/shared/program/program-error.ts";
import { formatEndpoint } from "../client/endpoint-text.ts";
import { openClient } from "../client/open.ts";
import { DoorServer } from "../etcd/server/door-server.ts";
import type { NodeView } from "../etcd/server/local-node.ts";
import { SystemClock } from "../io/system-clock.ts";
import { SystemTimers } from "../io/system-timers.ts";
import type { Log } from "../node/log.ts";
import type { DoorSetup, FromDoor, ToDoor } from "./door-messages.ts";
import { readTls, watchTls } from "./tls-files.ts";

let server: DoorServer | undefined;
let onView: ((view: NodeView) => void) | undefined;

/** If the node is gone, the message is lost, and `disconnect` ends this process. */
const send = (message: FromDoor): unknown => process.send?.(message, undefined, undefined, () => {});
const log: Log = (...line) => void send({ kind: "log", line });

async function open({ config, address, key }: DoorSetup): Promise<void> {
  const tls = config.tls && readTls(config.tls);
  const client = await openClient({
    endpoints: [address],
    // Only the local node knows the door's key, so the client must not contact the others.
    ...(key !== undefined && { key, onlyEndpoints: true }),
  });
  const timers = new SystemTimers();
  const onFault = (error: unknown): void => {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    log("error", "etcd_fault", { detail: detail.replaceAll("\n", " | ") });
  };
  const hasKeys = key !== undefined;
  server = new DoorServer(
    { client, clock: new SystemClock(), timers },
    { address, hasKeys, tls, askNode, onFault },
  );
  await server.listen(config.listen);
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

function failureOf(error: NodeJS.ErrnoException, { config }: DoorSetup): FromDoor {
  if (error instanceof ProgramError) return { kind: "failed", code: "tls", reason: error.message };
  const why = error.code === "EADDRINUSE" ? "the port is in use" : (error.code ?? error.message);
  const reason = `cannot listen on ${formatEndpoint(config.listen)} for etcd's clients: ${why}; choose another with etcd.listen, or set it to off`;
  return { kind: "failed", code: "bind", reason };
}

async function onMessage(message: ToDoor): Promise<unknown> {
  switch (message.kind) {
    case "open":
      return open(message.setup).then(
        () => send({ kind: "listening" }),
        (error) => send(failureOf(error, message.setup)),
      );
    case "view":
      return onView?.(message.view);
    case "close":
      await server?.close();
      return process.exit(0);
    default:
      return unreachable(message);
  }
}

/** A machine that runs out of memory should lose the door, not the node. Only Linux has this file. */
function dieFirst(): void {
  try {
    writeFileSync("/proc/self/oom_score_adj", "500");
  } catch {}
}

process.title = "kvd-etcd-door";
dieFirst();
// A terminal sends these to the node too, which then closes the door in order.
for (const signal of ["SIGINT", "SIGHUP", "SIGTERM"]) process.on(signal, () => {});
process.on("disconnect", () => process.exit(0));
process.on("message", (message: ToDoor) => void onMessage(message));
