import { type ChildProcess, spawn } from "node:child_process";
import { bootMs } from "../io/system-clock.ts";
import { pause } from "../io/system-timers.ts";

/** Signals that arrive within this time of each other count as one. systemd signals a service's processes one by one. */
export const SAME_SIGNAL_MS = 200;

/**
 * Tells whether a signal went to this process alone, or also to its process group or service. The kernel does not say,
 * so an idle `cat` stands in for the other processes. It is not a Node process, so that `killall node` misses it, as it
 * misses the command. Without `cat`, every signal counts as sent to this process alone.
 */
export class GroupWitness {
  readonly #receivedMs = new Map<NodeJS.Signals, number>();
  #process: ChildProcess | undefined = this.#start();

  /** Whether the signal that this process has just received also reached the witness. */
  async hasReceived(name: NodeJS.Signals): Promise<boolean> {
    const sinceMs = bootMs() - SAME_SIGNAL_MS;
    await pause(SAME_SIGNAL_MS);
    return (this.#receivedMs.get(name) ?? Number.NEGATIVE_INFINITY) >= sinceMs;
  }

  close(): void {
    this.#process?.stdin?.destroy();
    this.#process = undefined;
  }

  #start(): ChildProcess {
    // It exits at the end of its input, so it cannot outlive this process.
    const child = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
    child.on("error", () => undefined);
    child.once("exit", (_, signal) => {
      if (signal === null) return;
      this.#receivedMs.set(signal, bootMs());
      this.#process &&= this.#start();
    });
    return child;
  }
}
