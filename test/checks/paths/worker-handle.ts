import { type ChildProcess, spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { PathNetwork } from "./network.ts";
import type { Methods } from "./worker.ts";

const PROGRAM = fileURLToPath(new URL("./worker.js", import.meta.url));

export interface Call {
  readonly id: number;
  readonly method: keyof Methods;
  readonly argument: unknown;
}

export interface Answer {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}

interface Waiting {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** A process at one host of the network, whose methods are called from here. */
export class WorkerHandle {
  readonly #process: ChildProcess;
  readonly #waiting = new Map<number, Waiting>();
  #idNext = 0;

  constructor(network: PathNetwork, host: number) {
    const [program = "", ...args] = network.at(host, [process.execPath, PROGRAM]);
    this.#process = spawn(program, args, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
    this.#process.on("message", (message) => {
      const { id, result, error } = message as Answer;
      const waiting = this.#waiting.get(id);
      this.#waiting.delete(id);
      if (error === undefined) waiting?.resolve(result);
      else waiting?.reject(new Error(error));
    });
    this.#process.on("exit", () => {
      for (const { reject } of this.#waiting.values())
        reject(new Error("a process of the measurement ended"));
      this.#waiting.clear();
    });
  }

  call<Name extends keyof Methods>(
    method: Name,
    argument: Parameters<Methods[Name]>[0],
  ): Promise<Awaited<ReturnType<Methods[Name]>>> {
    const id = this.#idNext++;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve: resolve as (result: unknown) => void, reject });
      this.#process.send({ id, method, argument } satisfies Call);
    });
  }

  /** The process ends when its channel is closed. */
  end(): void {
    if (this.#process.connected) this.#process.disconnect();
  }
}
