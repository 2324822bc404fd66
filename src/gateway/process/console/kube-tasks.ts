import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { type Failure, failure, KvdError } from "../../../core/base/errors.ts";
import type { Address } from "../../../core/base/seams.ts";
import type { KubeRequest } from "../../console/reports.ts";
import type { Viewer } from "../../http-api/monitoring/console-kube.ts";

const PROGRAM = fileURLToPath(new URL("./kube-process.js", import.meta.url));
/** A task fails above this limit, to protect the node's memory. */
const HEAP_MIB_MAX = 512;
const PROCESSES_MAX = 4;

export interface KubeTask {
  readonly address: Address;
  /** The gateway's key. Undefined for an unencrypted node. */
  readonly key: string | undefined;
  readonly viewer: Viewer;
  readonly request: KubeRequest;
}

export type KubeAnswer =
  { readonly report: object } | { readonly failure: Failure } | { readonly fault: string };

/** Runs each task in a separate process. */
export class KubeTasks {
  #running = 0;

  /** A process that loses its channel stops at the next step, and removes its temporary files. */
  async run(task: KubeTask, signal: AbortSignal): Promise<object> {
    signal.throwIfAborted();
    if (this.#running === PROCESSES_MAX)
      throw new KvdError(
        failure(
          "overloaded",
          "not_applied",
          "this node is busy reading Kubernetes history for other users; try again",
        ),
      );
    const child = fork(PROGRAM, {
      execArgv: [`--max-old-space-size=${HEAP_MIB_MAX}`],
      serialization: "advanced",
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    });
    const stop = (): void => void (child.connected && child.disconnect());
    this.#running++;
    signal.addEventListener("abort", stop);
    const answer = await new Promise<KubeAnswer>((resolve) => {
      child.once("message", resolve);
      child.on("error", ({ message }) => resolve({ fault: message }));
      child.once("exit", (status, name) =>
        setImmediate(resolve, { fault: `the Kubernetes history reader exited with ${name ?? status}` }),
      );
      child.send?.(task);
    });
    this.#running--;
    signal.removeEventListener("abort", stop);
    if ("report" in answer) return answer.report;
    if ("failure" in answer) throw new KvdError(answer.failure);
    throw signal.aborted
      ? new KvdError(failure("unavailable", "unknown", "the request was canceled"))
      : new Error(answer.fault);
  }
}
