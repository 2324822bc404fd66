// The gateway: the process that owns all TCP ports of a node. The node starts it, and `gateway-supervisor.ts` is the other end
// of its messages. Its ports share one stream to the node, one view of that node, and one intake.

import { closeSync, readdirSync, readlinkSync, writeFileSync } from "node:fs";
import { Intake } from "../../core/admission/intake.ts";
import { unreachable } from "../../core/base/assert.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Timer } from "../../core/base/seams.ts";
import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import { VERSION } from "../../core/base/version.ts";
import type { Api, ListenerReport } from "../../core/wire/health-messages.ts";
import {
  type Answers,
  type FromGateway,
  type GatewayAlarm,
  type GatewayProcessSetup,
  OTHER_VERSION,
  STREAM_DESCRIPTOR,
  type ToGateway,
  type Topic,
} from "../../node/daemon/gateway-messages.ts";
import { tuneV8 } from "../../node/daemon/v8-tuning.ts";
import type { Log } from "../../node/runtime/base/log.ts";
import type { TlsPaths } from "../../node/settings/tls-config.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { SocketStream } from "../../system/io/socket-stream.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import { pause, SystemTimers, ticks } from "../../system/io/system-timers.ts";
import { LocalNode } from "../etcd/server/local-node.ts";
import { CallStream } from "../port/call-stream.ts";
import { libraryOn } from "../port/library.ts";
import { NodePort } from "../port/node-port.ts";
import { connectionShares, surplusText } from "./connection-shares.ts";
import { ListenerCertificate, type ListenerConfig } from "./listener-certificate.ts";
import { type GatewayContext, isInUse, type Port } from "./port.ts";
import { kernelMetrics } from "./process-metrics.ts";
import { refusedClientLog } from "./refused-clients.ts";
import { tlsOrProblem, watchTls } from "./tls-files.ts";

/** How long an alarm lasts after the last connection that was refused. */
const SURPLUS_ALARM_MS = 60_000;
/** How often a closed port tries to open. */
const RETRY_MS = 2_000;
/** How long a starting gateway waits for its port. */
const RELEASE = { everyMs: 100, forMs: 4000 };

const PORT_NAMES = { etcd: "the etcd port", http: "the HTTPS port" } as const;

const system = {
  clock: new SystemClock(),
  timers: new SystemTimers(),
  random: new SystemRandom(),
  crypto: new SystemCrypto(),
};
const ports: Port[] = [];
/** The open listeners, with their certificates if they use TLS. */
const listeners = new Map<Api, ListenerCertificate | undefined>();
/** Keyed by subject. */
const alarms = new Map<string, GatewayAlarm>();
/** Callers waiting for the node's response, by topic. They share one request. */
const askers: { readonly [Wanted in Topic]: ((answer: Answers[Wanted]) => void)[] } = {
  view: [],
  status: [],
  process: [],
};
const node = new LocalNode(() => ask("view"), system.clock);

/** If the node is gone, the message is lost, and `disconnect` ends this process. */
const send = (message: FromGateway): unknown => process.send?.(message, undefined, undefined, () => {});
const log: Log = (...line) => void send({ kind: "log", line });

function report(): void {
  const metrics = new Map(ports.flatMap((port) => [...port.statusMetrics]));
  if (alarms.has("closed etcd")) metrics.set("etcd_up", 0);
  const states = new Map([...listeners].map(([api, certificate]) => [api, examine(api, certificate)]));
  send({ kind: "report", alarms, figures: metrics, listeners: states });
}

/** The state of an open listener. Raises or clears the alarm for its certificate. */
function examine(api: Api, certificate: ListenerCertificate | undefined): ListenerReport["state"] {
  // Until the node has sent its first view, no request can be authenticated.
  if (node.view === undefined) return "down";
  const flaw = certificate?.flaw();
  if (flaw === undefined) alarms.delete(`invalid ${api}`);
  else
    alarms.set(`invalid ${api}`, {
      kind: "certificate_invalid",
      text: `clients cannot use ${PORT_NAMES[api]}: ${flaw}`,
    });
  return flaw === undefined ? "serving" : "certificate";
}

function ask<Wanted extends Topic>(topic: Wanted): Promise<Answers[Wanted]> {
  // The status includes the gateway's own metrics.
  if (topic === "status") report();
  if (askers[topic].length === 0) send({ kind: "ask", topic });
  return new Promise((resolve) => askers[topic].push(resolve));
}

function onAnswer<Wanted extends Topic>(topic: Wanted, answer: Answers[Wanted]): void {
  for (const resolve of askers[topic].splice(0)) resolve(answer);
}

/** A port's code is loaded only if that port is enabled. */
async function open(setup: GatewayProcessSetup): Promise<void> {
  const { etcd, http, address } = setup;
  // Operators' scripts find the etcd listener by this title.
  process.title = etcd === undefined ? "kvd-front" : "kvd-etcd-door";
  const stream = new CallStream(SocketStream.onDescriptor(STREAM_DESCRIPTOR), system, () => node.lookAgain());
  const ways = { port: new NodePort(stream), client: libraryOn(stream, address, system) };
  // This read also starts Node's thread pool. If that failed later, it would end the process while it serves.
  const shares = connectionShares(setup, (await kernelMetrics("self")).filesMax);
  const intake = new Intake(system.timers);
  const onSurplus = surplusAlarm((port) =>
    surplusText(port, shares, setup, intake.memory.admits("connection")),
  );
  const shared = {
    ...system,
    ...ways,
    setup,
    node,
    intake,
    shares,
    onSurplus,
    log,
    ask,
  };
  node.catchUp();
  void node.look().then(report);
  if (etcd !== undefined) {
    const { openEtcdApi, openEtcdMetrics } = await import("./etcd-port.ts");
    await openPort("etcd", etcd, { listen: openEtcdApi, meanwhile: openEtcdMetrics }, shared);
  }
  if (http !== undefined) {
    const { openHttp } = await import("./http-port.ts");
    await openPort("http", http, { listen: openHttp }, shared);
  }
  report();
  tuneV8();
  // A small buffer keeps its whole block of the pool alive, and each connection holds some. Node's default is 64 KiB.
  Buffer.poolSize = 8 * 1024;
}

function surplusAlarm(textOf: (port: "etcd" | "http") => string): GatewayContext["onSurplus"] {
  const ends = new Map<string, Timer>();
  return (port) => {
    alarms.set(port, { kind: "at_limit", text: textOf(port) });
    ends.get(port)?.cancel();
    ends.set(
      port,
      system.timers.after(SURPLUS_ALARM_MS, () => alarms.delete(port)),
    );
  };
}

interface Openers<Config> {
  readonly listen: (config: Config, tls: TlsPair | undefined, context: GatewayContext) => Promise<Port>;
  /** Opens what can be served while the port is closed. */
  readonly meanwhile?: (config: Config, context: GatewayContext) => Promise<Pick<Port, "close">>;
}

/** Opens a port, or leaves it closed until it is free and its TLS files are usable. `name` begins the names of its log events. */
async function openPort<Config extends ListenerConfig>(
  name: Api,
  config: Config,
  { listen, meanwhile }: Openers<Config>,
  shared: Omit<GatewayContext, "onFault" | "onRefused" | "certificateFlaw">,
): Promise<void> {
  const paths = config.tls;
  const onFault = (error: unknown): void => {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    log("error", `${name}_fault`, { detail: detail.replaceAll("\n", " | ") });
  };
  const onRefused = refusedClientLog(name, system.clock, log);
  const context = {
    ...shared,
    onFault,
    onRefused,
    certificateFlaw: () => listeners.get(name)?.flaw(),
  };
  const onLoaded = (pair?: TlsPair): void =>
    void listeners.set(name, pair && new ListenerCertificate(pair, config));
  const serve = async ({ pair }: Clearance): Promise<void> => {
    const port = await listen(config, pair, context);
    ports.push(port);
    onLoaded(pair);
    alarms.delete(`closed ${name}`);
    if (paths === undefined || pair === undefined) return;
    followRenewals(name, paths, pair, (renewed) => {
      port.renewTls(renewed);
      onLoaded(renewed);
    });
  };
  // The gateway of a killed node may still be closing its connections.
  for await (const _ of ticks(RELEASE)) if (!(await isInUse(config.listen))) break;
  // At the node's start, a port that stays in use is a mistake in the settings, and ends the node.
  const clearance = await clearanceFor(name, config, context.setup.isRestart === true);
  if (clearance !== undefined) return serve(clearance);
  const interim = await meanwhile?.(config, context);
  awaitClearance(name, config)
    .finally(() => interim?.close())
    .then(serve)
    .catch((error: Error) => closedUntil(name, "port_unavailable", `the node restarts: ${error.message}`));
}

interface Clearance {
  readonly pair: TlsPair | undefined;
}

/** What a port needs to open. Undefined, with an alarm, while it has to stay closed. */
async function clearanceFor(
  name: Api,
  { listen, tls }: ListenerConfig,
  checksPort: boolean,
): Promise<Clearance | undefined> {
  if (checksPort && (await isInUse(listen)))
    return closedUntil(name, "port_unavailable", `another process releases ${formatEndpoint(listen)}`);
  const pair = tls && tlsOrProblem(tls);
  return typeof pair === "string"
    ? closedUntil(name, "certificate_unusable", `its TLS files are fixed: ${pair}`)
    : { pair };
}

async function awaitClearance(name: Api, config: ListenerConfig): Promise<Clearance> {
  for (;;) {
    await pause(RETRY_MS);
    const clearance = await clearanceFor(name, config, true);
    if (clearance !== undefined) return clearance;
  }
}

function closedUntil(name: Api, kind: GatewayAlarm["kind"], condition: string): undefined {
  const port = name === "http" && kind === "port_unavailable" ? "the HTTP port" : PORT_NAMES[name];
  alarms.set(`closed ${name}`, { kind, text: `${port} is closed until ${condition}` });
}

function followRenewals(name: Api, paths: TlsPaths, pair: TlsPair, renew: (pair: TlsPair) => void): void {
  watchTls(paths, system.timers, {
    pair,
    onPair: (renewed) => {
      renew(renewed);
      log("info", `${name}_certificate_renewed`, { cert: paths.cert });
    },
    onProblem: (reason) => {
      log("error", `${name}_certificate_kept`, { reason });
      const text = `the TLS files are unusable, so a restart may leave the port closed: ${reason}`;
      alarms.set(paths.cert, { kind: "certificate_unusable", text });
    },
    onUsable: () => alarms.delete(paths.cert),
    onListProblem: (reason) => {
      if (reason === undefined) alarms.delete("tls.crl");
      else
        alarms.set("tls.crl", {
          kind: "crl_unusable",
          text: `tls.crl is unusable, so newly revoked clients are still accepted: ${reason}`,
        });
    },
  });
}

async function onMessage(message: ToGateway): Promise<unknown> {
  switch (message.kind) {
    case "open":
      if (message.version !== VERSION) return send({ kind: "failed", code: "http", reason: OTHER_VERSION });
      send({ kind: "same-version" });
      return open(message.setup).then(
        () => send({ kind: "listening" }),
        // Any other error is a bug, and ends the process.
        (error: unknown) =>
          error instanceof ProgramError
            ? send({ kind: "failed", code: error.code, reason: error.message })
            : Promise.reject(error),
      );
    case "answer":
      return onAnswer(message.topic, message.answer);
    case "news":
      return node.catchUp();
    case "pulse":
      node.onPulse();
      return report();
    case "close":
      return close();
    default:
      return unreachable(message);
  }
}

async function close(): Promise<never> {
  await Promise.all(ports.map((port) => port.close()));
  process.exit(0);
}

/** Only Linux has these files, and the gateway also works without this. */
function separateFromNode(): void {
  const attempt = <Result>(act: () => Result): Result | undefined => {
    try {
      return act();
    } catch {
      return undefined;
    }
  };
  // The OOM killer should choose the gateway, not the node.
  attempt(() => writeFileSync("/proc/self/oom_score_adj", "500"));
  // A child inherits LMDB's files. A state that the node has replaced would keep its space on the disk.
  for (const descriptor of attempt(() => readdirSync("/proc/self/fd")) ?? []) {
    const path = attempt(() => readlinkSync(`/proc/self/fd/${descriptor}`));
    if (path?.includes("/data.mdb")) closeSync(Number(descriptor));
  }
}

separateFromNode();
// A terminal or log rotation also sends these signals to the node, which handles them.
for (const signal of ["SIGINT", "SIGHUP", "SIGUSR1", "SIGUSR2"]) process.on(signal, () => {});
process.on("SIGTERM", () => void close());
process.on("disconnect", () => process.exit(0));
process.on("message", (message: ToGateway) => void onMessage(message));
