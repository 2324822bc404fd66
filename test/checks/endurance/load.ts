import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import type { DevCluster } from "../../../src/tools/dev/cluster.ts";
import type { LoadSetup } from "./load-process.ts";
import {
  joinEnds,
  joinReports,
  type LoadCommand,
  type LoadEnd,
  type LoadMessage,
  type LoadReport,
} from "./load-report.ts";

const PROGRAM = join(import.meta.dirname, "load-process.js");

export interface LoadOptions {
  readonly seed: number;
  readonly processes: number;
  /** Each does one thing at a time. */
  readonly workersPerProcess: number;
  /** For all workers together. An action is one request, sometimes a few. */
  readonly actionsPerSecond: number;
}

/**
 * Processes that use a cluster through the client library. Each has keys of its own, and checks every answer.
 */
export class Load {
  readonly #children: readonly ChildProcess[];

  private constructor(children: readonly ChildProcess[]) {
    this.#children = children;
  }

  /** Resolves when all processes have begun. */
  static async start(cluster: DevCluster, options: LoadOptions): Promise<Load> {
    const { seed, processes, workersPerProcess: workers } = options;
    const children = Array.from({ length: processes }, (_, index) => {
      const setup: LoadSetup = {
        name: `load/${index}`,
        seed: seed * processes + index,
        access: cluster.access,
        urls: cluster.urls(),
        workers,
        actionsPerSecond: options.actionsPerSecond / processes,
      };
      return fork(PROGRAM, [JSON.stringify(setup)], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
    });
    const load = new Load(children);
    await Promise.all(children.map((child) => nextMessage(child, "started")));
    return load;
  }

  /** The processes' observations since the last call. */
  async report(): Promise<LoadReport> {
    return joinReports(await this.#ask("report", "report").then((all) => all.map(({ report }) => report)));
  }

  /**
   * Lets each process finish its present work, compares what is stored with what was acknowledged, and ends
   * them all.
   */
  async finish(): Promise<LoadEnd> {
    return joinEnds(await this.#ask("finish", "ended").then((all) => all.map(({ end }) => end)));
  }

  /** Ends the processes at once. */
  kill(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }

  #ask<Kind extends LoadMessage["kind"]>(
    command: LoadCommand,
    kind: Kind,
  ): Promise<readonly MessageOf<Kind>[]> {
    return Promise.all(
      this.#children.map((child) => {
        const answer = nextMessage(child, kind);
        child.send(command);
        return answer;
      }),
    );
  }
}

type MessageOf<Kind extends LoadMessage["kind"]> = Extract<LoadMessage, { kind: Kind }>;

function nextMessage<Kind extends LoadMessage["kind"]>(
  child: ChildProcess,
  kind: Kind,
): Promise<MessageOf<Kind>> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number | null): void =>
      reject(new Error(`a process of the load ended with ${code}`));
    const onMessage = (message: unknown): void => {
      const told = message as LoadMessage;
      if (told.kind !== kind) return;
      child.off("message", onMessage);
      child.off("exit", onExit);
      resolve(told as MessageOf<Kind>);
    };
    child.on("message", onMessage);
    child.once("exit", onExit);
  });
}
