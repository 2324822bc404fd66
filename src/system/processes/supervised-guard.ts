import { type ChildProcess, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { localError } from "../../core/base/program-error.ts";
import type { GuardOrder, GuardReady, GuardReport } from "./held-guard.ts";
import { HeldProcesses, signalPid } from "./held-processes.ts";

/**
 * A command's guard process, as seen from `kvcli`. A guard that is killed is replaced. If that fails, the command is
 * killed, because nothing else would stop it in time.
 */
export class SupervisedGuard {
  /** Identifies the command's processes. */
  readonly mark = randomUUID();
  readonly ready: Promise<unknown>;
  readonly report: Promise<GuardReport>;
  readonly #onReplaced: (signal: NodeJS.Signals) => void;
  /** The latest order of each kind that a replacement needs. */
  readonly #orders = new Map<GuardOrder["kind"], GuardOrder>();
  #process: ChildProcess | undefined;

  constructor(onReplaced: (signal: NodeJS.Signals) => void) {
    this.#onReplaced = onReplaced;
    const { promise: ready, resolve: onReady } = Promise.withResolvers<void>();
    this.report = new Promise((onReport, onFailure) => this.#start({ onReady, onReport, onFailure }));
    this.ready = Promise.race([ready, this.report]);
  }

  tell(order: GuardOrder): void {
    // The pid of a command that has exited may be reused.
    if (order.kind === "finished") this.#orders.delete("started");
    if (order.kind !== "signal") this.#orders.set(order.kind, order);
    if (this.#process?.connected) this.#process.send(order, () => undefined);
    // A stopped guard would protect nothing.
    this.#process?.kill("SIGCONT");
  }

  /** Lets the guard terminate any remaining processes, and exit. */
  disconnect(): void {
    if (this.#process?.connected) this.#process.disconnect();
    this.#process = undefined;
  }

  /** Ends the guard, and leaves the command's processes running. */
  dismiss(): void {
    this.#process?.kill("SIGKILL");
    this.#process = undefined;
  }

  #start(listener: Listener): void {
    const child = fork(new URL("./held-guard.js", import.meta.url), [this.mark], {
      detached: true,
      execArgv: [],
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    });
    this.#process = child;
    let isReady = false;
    const fail = (why: string): void => {
      if (this.#process !== child) return;
      this.#killCommand();
      listener.onFailure(localError("command", `the command's guard process exited unexpectedly: ${why}`));
    };
    child.on("message", (answer: GuardReady | GuardReport) => {
      if (answer.kind === "ended") return listener.onReport(answer);
      isReady = true;
      listener.onReady();
    });
    child.on("error", (error) => fail(error.message));
    child.once("close", (status, signal) => {
      if (this.#process !== child || status === 0) return;
      if (!isReady || signal === null) return fail(`${signal ?? status}`);
      this.#start(listener);
      this.#onReplaced(signal);
    });
    if (child.connected) for (const order of this.#orders.values()) child.send(order, () => undefined);
  }

  #killCommand(): void {
    const processes = new HeldProcesses(this.mark);
    const started = this.#orders.get("started");
    if (started?.kind === "started") processes.add(started.pid);
    for (const { pid } of processes.running()) signalPid(pid, "SIGKILL");
  }
}

interface Listener {
  readonly onReady: () => void;
  readonly onReport: (report: GuardReport) => void;
  readonly onFailure: (error: Error) => void;
}
