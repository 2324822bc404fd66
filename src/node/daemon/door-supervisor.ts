import { type ChildProcess, fork } from "node:child_process";
import { Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { formatEndpoint } from "../../client/endpoint-text.ts";
import { unreachable } from "../../core/base/assert.ts";
import { EXIT_CODES } from "../../core/base/exit-codes.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Timer, Timers } from "../../core/base/seams.ts";
import type { NodeView } from "../../front/etcd/server/local-node.ts";
import { loginKeysOf } from "../../front/etcd/server/login-token.ts";
import { SocketStream } from "../../system/io/socket-stream.ts";
import type { Log } from "../runtime/log.ts";
import type { KvdNode } from "../runtime/node.ts";
import { type DoorSetup, type FromDoor, STREAM_DESCRIPTOR, type ToDoor } from "./door-messages.ts";

const PROGRAM = fileURLToPath(new URL("./door-process.js", import.meta.url));
/** Above this the door crashes and starts again, instead of taking the memory of the node. */
const HEAP_MIB_MAX = 1024;
const [RESTART_MS_MIN, RESTART_MS_MAX] = [100, 5_000];
/** A door asks for a view twice a second. Seconds are counted, not measured, because the node may have been frozen. */
const SILENT_SECONDS_MAX = 30;
/** A door that was silent for longer than this is reported as frozen. */
const FROZEN_SECONDS = 3;
const STOP_MS = 3_000;
const LAST_WORDS_MAX = 4_000;

/** One process of the door. */
interface Life {
  readonly child: ChildProcess;
  seconds: number;
  heardSeconds: number;
  figures: ReadonlyMap<string, number>;
  isListening: boolean;
  isLooking: boolean;
  /** The principals that it was sent last, and their count of changes at that time. */
  sent?: { readonly principals: object; readonly changes: number };
  /** Why it could not open. */
  problem?: ProgramError;
}

/** Keeps the process of the etcd door running, and answers its questions about the node. */
export class DoorSupervisor {
  /** Carries the requests of whichever process is running. */
  readonly stream = new SocketStream();
  readonly #setup: DoorSetup;
  readonly #timers: Timers;
  readonly #log: Log;
  #node: KvdNode | undefined;
  #life: Life | undefined;
  /** Watches the running process, or waits to start the next one. */
  #timer: Timer | undefined;
  #restarts = 0;
  #restartMs = RESTART_MS_MIN;
  /** Set while `open` or `close` waits. The process is then not started again when it ends. */
  #waiter: { readonly onListening?: () => void; readonly onEnd: (problem: ProgramError) => void } | undefined;

  constructor(setup: DoorSetup, timers: Timers, log: Log) {
    this.#setup = setup;
    this.#timers = timers;
    this.#log = log;
  }

  /** For the node's status. The door's own counts begin again with each process. */
  get figures(): ReadonlyMap<string, number> {
    const life = this.#life;
    const isListening = life?.isListening === true;
    const isFrozen = isListening && life.seconds - life.heardSeconds > FROZEN_SECONDS;
    return new Map(life?.figures)
      .set("etcd_up", Number(isListening && !isFrozen))
      .set("etcd_frozen", Number(isFrozen))
      .set("etcd_restarts", this.#restarts);
  }

  /** Returns when the door listens. Throws a ProgramError if its port or certificate is unavailable. */
  async open(): Promise<void> {
    await new Promise<void>((onListening, onEnd) => {
      this.#waiter = { onListening, onEnd };
      this.#start();
    });
    this.#waiter = undefined;
  }

  /** The door answers nothing until it has a node. */
  attach(node: KvdNode): void {
    this.#node = node;
    if (this.#life !== undefined) this.#answer(this.#life);
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    const life = this.#life;
    if (life === undefined) return;
    this.#timer = this.#timers.after(STOP_MS, () => life.child.kill("SIGKILL"));
    send(life, { kind: "close" });
    await new Promise((onEnd) => {
      this.#waiter = { onEnd };
    });
  }

  #start(): void {
    let child: ChildProcess;
    try {
      child = fork(PROGRAM, {
        execArgv: [`--max-old-space-size=${HEAP_MIB_MAX}`],
        serialization: "advanced",
        stdio: ["ignore", "ignore", "pipe", "ipc", "pipe"],
      });
    } catch (error) {
      // Such as ENOMEM. Other errors of `fork` come as an event.
      return this.#onEnd(String(error));
    }
    const life: Life = {
      child,
      seconds: 0,
      heardSeconds: 0,
      figures: new Map(),
      isListening: false,
      isLooking: false,
    };
    this.#life = life;
    // A process that could not be started has no streams.
    const socket = child.stdio?.[STREAM_DESCRIPTOR];
    if (socket instanceof Socket) this.stream.attach(socket);
    let lastWords = "";
    child.stderr?.on("data", (chunk) => {
      lastWords = `${lastWords}${chunk}`.slice(-LAST_WORDS_MAX);
    });
    child.on("message", (message: FromDoor) => this.#onMessage(life, message));
    child.on("error", (error) => {
      lastWords = error.message;
    });
    child.once("close", (status, signal) => this.#onEnd(signal ?? `exit status ${status}`, lastWords));
    this.#timer = this.#timers.every(1_000, () => {
      if (++life.seconds - life.heardSeconds <= SILENT_SECONDS_MAX) return;
      lastWords = `it was silent for ${SILENT_SECONDS_MAX} s`;
      child.kill("SIGKILL");
    });
    send(life, { kind: "open", setup: this.#setup });
  }

  #onMessage(life: Life, message: FromDoor): void {
    life.heardSeconds = life.seconds;
    switch (message.kind) {
      case "listening":
        life.isListening = true;
        this.#log("info", "etcd_started", {
          listen: formatEndpoint(this.#setup.config.listen),
          pid: life.child.pid ?? 0,
        });
        return this.#waiter?.onListening?.();
      case "failed":
        life.problem = new ProgramError(message.reason, { exitCode: EXIT_CODES.local, code: message.code });
        return void life.child.kill("SIGKILL");
      case "look":
        life.figures = message.figures;
        life.isLooking = true;
        return this.#answer(life);
      case "log":
        return this.#log(...message.line);
      default:
        return unreachable(message);
    }
  }

  #onEnd(how: string, lastWords = ""): void {
    const { problem, seconds = 0 } = this.#life ?? {};
    this.#life = undefined;
    this.#timer?.cancel();
    const detail = lastWords.trim().replaceAll(/\s*\n\s*/g, " | ");
    if (this.#waiter !== undefined) {
      const options = { exitCode: EXIT_CODES.local, code: "etcd" };
      return this.#waiter.onEnd(
        problem ?? new ProgramError(`the etcd door did not start (${how}): ${detail}`, options),
      );
    }
    this.#log("error", "etcd_ended", { reason: problem?.message ?? how, detail });
    if (1_000 * seconds > RESTART_MS_MAX) this.#restartMs = RESTART_MS_MIN;
    this.#timer = this.#timers.after(this.#restartMs, () => this.#start());
    this.#restartMs = Math.min(2 * this.#restartMs, RESTART_MS_MAX);
    this.#restarts++;
  }

  #answer(life: Life): void {
    if (this.#node === undefined || !life.isLooking) return;
    life.isLooking = false;
    const { members, principals, clusterKeys, isFull } = this.#node.forDoor();
    const { changes } = principals;
    const isKnown = life.sent?.principals === principals && life.sent.changes === changes;
    life.sent = { principals, changes };
    const view: NodeView = {
      status: this.#node.status(),
      members: members.map(({ id, name, address, role, doorUrl }) => {
        return { id, name, endpoint: formatEndpoint(address), isLearner: role !== "voter", url: doorUrl };
      }),
      isFull,
      principals: isKnown ? undefined : principals.rows(),
      loginKeys: loginKeysOf(clusterKeys),
      principalsAgeMs: this.#node.principals().ageMs,
    };
    send(life, { kind: "view", view });
  }
}

/** A message to a process that has ended is lost, and its `close` event follows. */
function send({ child }: Life, message: ToDoor): void {
  if (child.connected) child.send(message, () => {});
}
