import { TICK_MS } from "../../core/base/limits.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Clock, Crypto } from "../../core/base/seams.ts";
import { VERSION } from "../../core/base/version.ts";
import { StepTrace } from "../recorder/step-trace.ts";
import { TRACE_VERSION } from "../recorder/trace-line.ts";
import type { Log } from "../runtime/base/log.ts";
import type { Step } from "../runtime/base/step.ts";
import type { Identity } from "../storage/storage.ts";
import { TraceFile } from "./trace-file.ts";

/** Wall time is recorded at this interval, because clocks drift and can be set. */
const CLOCK_EVERY_MS = 10_000;

export interface NodeTraceOptions {
  readonly clock: Clock;
  readonly crypto: Pick<Crypto, "crc32">;
  readonly log: Log;
}

/** Records a node's protocol steps and log events in a file. */
export class NodeTrace {
  readonly #options: NodeTraceOptions;
  readonly #node: string;
  readonly #steps: StepTrace;
  readonly #file: TraceFile;
  #clockMs: number;

  /** Throws a ProgramError when the file cannot be opened. */
  constructor(path: string, identity: Identity, options: NodeTraceOptions) {
    const { clock, crypto, log } = options;
    const { members } = identity.joined ?? identity.genesis;
    this.#options = options;
    this.#node = members.find(({ id }) => id === identity.node)?.name ?? `${identity.node}`;
    this.#steps = new StepTrace({ node: this.#node, crypto });
    this.#file = open(path, {
      nowMs: () => clock.nowMs(),
      onTrouble: ({ message }) => log("warning", "trace_ended", { path, reason: message }),
    });
    this.#clockMs = clock.nowMs();
    this.#file.add({
      type: "trace",
      version: TRACE_VERSION,
      writer: `kvd ${VERSION}`,
      node: this.#node,
      members: Object.fromEntries(members.map(({ id, name }) => [id, name])),
      at: Math.round(this.#clockMs * 1000) / 1000,
      wallMs: clock.wallMs(),
    });
  }

  readonly onStep = (step: Step): void => {
    const at = this.#options.clock.nowMs();
    const { view, nowMs } = step;
    // The protocol's clock stops in quiescence, so convert to the node's clock. Rounding removes the time that
    // the step itself took.
    const leaseUntilMs =
      view.leaseUntilMs && view.leaseUntilMs + Math.round((at - nowMs) / TICK_MS) * TICK_MS;
    const text = this.#steps.encode({ ...step, view: { ...view, leaseUntilMs } }, at);
    if (text === undefined) return;
    this.#tellClock(at);
    this.#file.addText(text);
  };

  /** Writes to both the node's log and the trace. */
  readonly log: Log = (level, event, fields) => {
    this.#options.log(level, event, fields);

    const at = this.#options.clock.nowMs();
    this.#file.add({ type: "event", at, who: this.#node, kind: event, detail: JSON.stringify(fields) });
  };

  /** Writes buffered lines synchronously. */
  flushNow(): void {
    this.#file.flushNow();
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #tellClock(at: number): void {
    if (at - this.#clockMs < CLOCK_EVERY_MS) return;
    this.#clockMs = at;
    this.#file.add({ type: "clock", at, wallMs: this.#options.clock.wallMs() });
  }
}

function open(path: string, options: ConstructorParameters<typeof TraceFile>[1]): TraceFile {
  try {
    return new TraceFile(path, options);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? "unknown error";
    throw new ProgramError(`cannot write the trace file '${path}': ${code}`, {
      reason: "local",
      code: "trace",
      cause: error,
    });
  }
}
