import { VERSION } from "../../core/base/version.ts";
import { Recorder } from "../recorder/recorder.ts";
import type { Log } from "../runtime/base/log.ts";
import type { NodeDeps } from "../runtime/base/node-deps.ts";
import type { Config } from "../settings/config.ts";
import type { Identity } from "../storage/storage.ts";
import { leaveCapture } from "./fault-file.ts";
import { NodeTrace } from "./node-trace.ts";

/** A daemon's recorder and trace file, if enabled. */
export class NodeRecords {
  readonly #config: Config;
  #recorder: Recorder | undefined;
  #trace: NodeTrace | undefined;

  constructor(config: Config) {
    this.#config = config;
  }

  /** Returns the node's hooks. Throws a ProgramError when the trace file cannot be opened. */
  open(
    identity: Identity,
    deps: Pick<NodeDeps, "clock" | "crypto" | "log">,
  ): Pick<NodeDeps, "log" | "onStep" | "recorder"> {
    const { recorder: settings, trace: path } = this.#config;
    const trace = path === undefined ? undefined : new NodeTrace(path, identity, deps);
    const recorder = settings && new Recorder(settings, { ...deps, identity, writer: `kvd ${VERSION}` });
    this.#trace = trace;
    this.#recorder = recorder;
    const log: Log = (...event) => {
      (trace ?? deps).log(...event);
      recorder?.log(...event);
    };
    return { log, onStep: trace?.onStep, recorder };
  }

  /** Writes the trace's buffered lines synchronously. */
  flushTrace(): void {
    this.#trace?.flushNow();
  }

  /** Saves the recording to disk. Call just before the process kills itself. */
  onFault(reason: string): void {
    const recorder = this.#recorder;
    if (recorder === undefined) return;
    leaveCapture(this.#config.data_dir, () => {
      recorder.log("error", "fatal", { reason });
      return recorder.capture();
    });
  }

  async close(): Promise<void> {
    await this.#trace?.close();
  }
}
