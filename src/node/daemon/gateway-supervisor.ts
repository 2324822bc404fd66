import { type ChildProcess, fork } from "node:child_process";
import { createHmac } from "node:crypto";
import { Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { unreachable } from "../../core/base/assert.ts";
import { machineLimitOf } from "../../core/base/machine-limit.ts";
import type { Metrics } from "../../core/base/metrics.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Timer, Timers } from "../../core/base/seams.ts";
import { formatEndpoint, isLoopback } from "../../core/base/text/endpoint-text.ts";
import { VERSION } from "../../core/base/version.ts";
import { relayKeyOf } from "../../core/transport/handshake/relayed-hello.ts";
import { APIS, type ListenerReport } from "../../core/wire/health-messages.ts";
import { SocketStream } from "../../system/io/socket-stream.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import type { Log } from "../runtime/base/log.ts";
import type { KvdNode } from "../runtime/node.ts";
import {
  type Answers,
  type FromGateway,
  type GatewayAlarm,
  type GatewayProcessSetup,
  type ListenerStates,
  OTHER_VERSION,
  PULSE_MS,
  STREAM_DESCRIPTOR,
  type ToGateway,
  type Topic,
} from "./gateway-messages.ts";

const PROGRAM = fileURLToPath(new URL("./front-process.js", import.meta.url));
/** Runs a program through the code cache. The path starts at the daemon's bundle, build/programs/cli. */
const LOADER = fileURLToPath(new URL("../../../bin/load-bundle.js", import.meta.url));
/** Above this limit the gateway crashes and restarts, so that it cannot starve the node of memory. */
const HEAP_MIB_MAX = 1024;
const [RESTART_MS_MIN, RESTART_MS_MAX] = [100, 5_000];
/** The restart delay after three crashes in quick succession. */
const CRASH_LOOP_MS = 8 * RESTART_MS_MIN;
/** A gateway that is silent for longer is replaced. Seconds are counted, not measured, because the node may have been frozen. */
const SILENT_SECONDS_MAX = 30;
/** A gateway that is silent for longer is reported as frozen. */
const FROZEN_SECONDS = 3;
/** The HTTP server gives in-flight requests five seconds to finish. */
const STOP_MS = 6_000;
const LAST_WORDS_MAX = 4_000;
/** If Node cannot create a thread, it aborts or hangs without an error message. */
const NO_THREAD = "it may have reached a thread limit: see ulimit -u, or TasksMax= in the unit";

export const NO_LISTENERS = APIS.map((api): ListenerReport => ({ api, state: "off", scope: "unknown" }));

/** A gateway process. */
interface Life {
  readonly child: ChildProcess;
  seconds: number;
  heardSeconds: number;
  metrics: Metrics;
  listeners?: ListenerStates;
  isListening: boolean;
  /** Queries received before the node was attached. */
  readonly early: Topic[];
  /** The principals last sent to the gateway, and their change count at that time. */
  sent?: { readonly principals: object; readonly changes: number };
  /** `KvdNode.news` as of the last view. Undefined if the gateway is about to request a view anyway. */
  news?: readonly unknown[] | undefined;
  /** Why the gateway failed to start. */
  problem?: ProgramError;
}

interface Attached {
  readonly node: KvdNode;
  readonly reportProcess: () => Promise<Answers["process"]>;
}

/** Keeps the gateway running, and answers its queries about the node. */
export class GatewaySupervisor {
  /** Carries the requests of whichever process is running. */
  readonly stream = new SocketStream();
  readonly #setup: GatewayProcessSetup;
  readonly #timers: Timers;
  readonly #log: Log;
  #node: Attached | undefined;
  #life: Life | undefined;
  /** Watches the running process, or waits to start the next one. */
  #timer: Timer | undefined;
  #alarms: ReadonlyMap<string, GatewayAlarm> = new Map();
  #restarts = 0;
  #restartMs = RESTART_MS_MIN;
  /** Set while `open` or `close` is pending, so that the process is not restarted on exit. */
  #waiter: { readonly onListening?: () => void; readonly onEnd: (problem: ProgramError) => void } | undefined;

  constructor(setup: GatewayProcessSetup, timers: Timers, log: Log) {
    this.#setup = setup;
    this.#timers = timers;
    this.#log = log;
  }

  /** Metrics for the node's status. The gateway's own counters reset when it restarts. */
  get metrics(): Metrics {
    const life = this.#life;
    const isUp = life?.isListening === true && !isFrozen(life);
    const metrics = new Map(life?.metrics);
    for (const part of this.#setup.etcd === undefined ? (["front"] as const) : (["front", "etcd"] as const))
      metrics
        .set(`${part}_up`, Number(isUp && metrics.get(`${part}_up`) !== 0))
        .set(`${part}_frozen`, Number(life !== undefined && isFrozen(life)))
        .set(`${part}_restarts`, this.#restarts);
    return metrics;
  }

  /** A gateway that keeps crashing counts as down until it has run for a while. */
  get listeners(): readonly ListenerReport[] {
    const life = this.#life;
    const isUp =
      life?.isListening && !isFrozen(life) && (this.#restartMs < CRASH_LOOP_MS || isStable(life.seconds));
    const states = isUp ? life.listeners : undefined;
    return NO_LISTENERS.map((off) => {
      const { api } = off;
      const address = this.#setup[api]?.listen;
      if (address === undefined) return off;
      return { api, state: states?.get(api) ?? "down", scope: isLoopback(address) ? "loopback" : "network" };
    });
  }

  /** Resolves once each port is listening or waiting for usable TLS files. Throws a ProgramError if one is unavailable. */
  async open(): Promise<void> {
    await new Promise<void>((onListening, onEnd) => {
      this.#waiter = { onListening, onEnd };
      this.#start();
    });
    this.#waiter = undefined;
  }

  /** The gateway's queries go unanswered until a node is attached. */
  attach(attached: Attached): void {
    this.#node = attached;
    this.#showAlarms(this.#alarms);
    const life = this.#life;
    if (life !== undefined) for (const topic of life.early.splice(0)) void this.#answer(life, topic);
  }

  /** Notifies the gateway if its view is stale, so that changes such as a new key take effect there immediately. */
  tellNews(): void {
    const life = this.#life;
    const known = life?.news;
    if (life === undefined || known === undefined) return;
    if (this.#node?.node.news().every((fact, index) => fact === known[index])) return;
    life.news = undefined;
    send(life, { kind: "news" });
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    const life = this.#life;
    if (life === undefined) return;
    this.#timer = this.#timers.after(isFrozen(life) ? 0 : STOP_MS, () => life.child.kill("SIGKILL"));
    send(life, { kind: "close" });
    await new Promise((onEnd) => {
      this.#waiter = { onEnd };
    });
  }

  #start(): void {
    let child: ChildProcess;
    try {
      child = fork(LOADER, [PROGRAM], {
        // With its trap handler, bcrypt's WebAssembly would need 10 GiB of address space.
        execArgv: [`--max-old-space-size=${HEAP_MIB_MAX}`, "--disable-wasm-trap-handler"],
        serialization: "advanced",
        stdio: ["ignore", "ignore", "pipe", "ipc", "pipe"],
      });
    } catch (error) {
      // For example ENOMEM. Other `fork` errors are emitted as events.
      return this.#onEnd(machineLimitOf(error) ?? String(error));
    }
    const life: Life = {
      child,
      seconds: 0,
      heardSeconds: 0,
      metrics: new Map(),
      isListening: false,
      early: [],
    };
    this.#life = life;
    let lastWords = "";
    child.stderr?.on("data", (chunk) => {
      lastWords = `${lastWords}${chunk}`.slice(-LAST_WORDS_MAX);
    });
    child.once("message", (message: FromGateway) => this.#onFirstMessage(life, message));
    child.on("error", (error) => {
      lastWords = machineLimitOf(error) ?? error.message;
    });
    child.once("close", (status, signal) => {
      const isStuck = !life.isListening && life.seconds > SILENT_SECONDS_MAX;
      const hint = isStuck || (signal === "SIGABRT" && lastWords === "") ? NO_THREAD : "";
      this.#onEnd(signal ?? `exit code ${status}`, `${lastWords}\n${hint}`);
    });
    this.#timer = this.#timers.every(PULSE_MS, () => {
      if (this.#node !== undefined && life.isListening) send(life, { kind: "pulse" });
      if (++life.seconds - life.heardSeconds <= SILENT_SECONDS_MAX) return;
      lastWords = `it did not respond for ${SILENT_SECONDS_MAX} s`;
      child.kill("SIGKILL");
    });
    send(life, { kind: "open", version: VERSION, setup: { ...this.#setup, isRestart: this.#restarts > 0 } });
  }

  /** Ignore all other messages from a gateway of another release: an undecodable one would crash the node. */
  #onFirstMessage(life: Life, { kind }: FromGateway): void {
    const { child } = life;
    if (kind !== "same-version") {
      this.#showAlarms(new Map([["front", { kind: "restart_needed", text: OTHER_VERSION }]]));
      return this.#onMessage(life, { kind: "failed", code: "http", reason: OTHER_VERSION });
    }
    const socket = child.stdio[STREAM_DESCRIPTOR];
    if (socket instanceof Socket) this.stream.attach(socket);
    child.on("message", (message: FromGateway) => this.#onMessage(life, message));
  }

  #onMessage(life: Life, message: FromGateway): void {
    life.heardSeconds = life.seconds;
    switch (message.kind) {
      case "same-version":
        return;
      case "listening":
        life.isListening = true;
        return this.#waiter?.onListening?.();
      case "failed":
        life.problem = new ProgramError(message.reason, { reason: "local", code: message.code });
        return void life.child.kill("SIGKILL");
      case "report":
        life.metrics = message.figures;
        life.listeners = message.listeners;
        return this.#showAlarms(message.alarms);
      case "ask":
        return void this.#answer(life, message.topic);
      case "log":
        return this.#log(...message.line);
      default:
        return unreachable(message);
    }
  }

  #showAlarms(lasting: ReadonlyMap<string, GatewayAlarm>): void {
    const alarms = this.#node?.node.alarms;
    for (const [subject, { kind }] of this.#alarms)
      if (lasting.get(subject)?.kind !== kind) alarms?.clear(kind, subject);
    for (const [subject, { kind, text }] of lasting) alarms?.raise(kind, text, subject);
    this.#alarms = lasting;
  }

  #onEnd(how: string, lastWords = ""): void {
    const { problem, seconds = 0 } = this.#life ?? {};
    this.#life = undefined;
    this.#timer?.cancel();
    const detail = lastWords.trim().replaceAll(/\s*\n\s*/g, " | ");
    const [code, what] =
      this.#setup.etcd === undefined ? ["http", "HTTP interface"] : ["etcd", "etcd listener"];
    if (this.#waiter !== undefined) {
      const options = { reason: "local", code } as const;
      return this.#waiter.onEnd(
        problem ?? new ProgramError(`the ${what} did not start (${how}): ${detail}`, options),
      );
    }
    this.#log("error", `${code}_ended`, { reason: problem?.message ?? how, detail });
    if (isStable(seconds)) this.#restartMs = RESTART_MS_MIN;
    this.#timer = this.#timers.after(this.#restartMs, () => this.#start());
    this.#restartMs = Math.min(2 * this.#restartMs, RESTART_MS_MAX);
    this.#restarts++;
  }

  async #answer(life: Life, topic: Topic): Promise<void> {
    if (this.#node === undefined) return void life.early.push(topic);
    const { node, reportProcess } = this.#node;
    const answers = {
      view: () => viewOf(node, life),
      status: () => node.measuredStatus(),
      process: reportProcess,
    };
    send(life, { kind: "answer", topic, answer: await answers[topic]() });
  }
}

function isStable(secondsAlive: number): boolean {
  return 1_000 * secondsAlive > RESTART_MS_MAX;
}

function isFrozen({ isListening, seconds, heardSeconds }: Life): boolean {
  return isListening && seconds - heardSeconds > FROZEN_SECONDS;
}

/** Omits the principals if this process already has them. */
function viewOf(node: KvdNode, life: Life): Answers["view"] {
  const { members, principals, clusterKeys, isFull, isLeftBehind } = node.forEtcdApi();
  const { changes } = principals;
  const isKnown = life.sent?.principals === principals && life.sent.changes === changes;
  life.sent = { principals, changes };
  life.news = node.news();
  return {
    status: node.status(),
    members: members.map(({ id, name, address, role, doorUrl: url, ip }) => {
      const resolved = ip === undefined ? undefined : { host: ip, port: address.port };
      return { id, name, endpoint: formatEndpoint(address), resolved, isLearner: role !== "voter", url };
    }),
    isFull,
    isLeftBehind,
    principals: isKnown ? undefined : principals.rows(),
    loginKeys: loginKeysOf(clusterKeys),
    relayKey: relayKeyOf(clusterKeys?.[0], new SystemCrypto()),
    principalsAgeMs: node.principals().ageMs,
  };
}

/** A message to a process that has ended is lost, and its `close` event follows. */
function send({ child }: Life, message: ToGateway): void {
  if (child.connected) child.send(message, () => {});
}

/**
 * The keys for the etcd listener's login tokens; the current one is first. An unencrypted cluster has no key, so only
 * stored secrets protect a token.
 */
function loginKeysOf(clusterKeys: readonly Uint8Array[] = [new Uint8Array(0)]): readonly Uint8Array[] {
  return clusterKeys.map((key) => createHmac("sha256", key).update("kvd login token 1").digest());
}
