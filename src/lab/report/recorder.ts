import type { Crypto } from "../../base/seams.ts";
import type { Step } from "../../node/step.ts";
import { commandFields, commandsIn } from "../../recorder/command-fields.ts";
import { StepTrace } from "../../recorder/step-trace.ts";
import { type StepLine, TRACE_VERSION, type TraceLine } from "../../recorder/trace-line.ts";
import type { SimulationObserver } from "../simulation.ts";
import type { TraceEvent } from "../trace.ts";
import { withLeaseLeft } from "./lease-left.ts";
import { payloadFields } from "./payload-fields.ts";

export interface RecorderOptions {
  /** Absent for a counter-example. */
  readonly seed?: number;
  /** The group whose steps are recorded; home by default. */
  readonly group?: number | undefined;
  /** Program and version, for the header. */
  readonly writer: string;
  readonly crypto: Pick<Crypto, "crc32">;
  /** Takes each line in the order of time, the header first. */
  readonly onLine: (line: TraceLine) => void;
}

/** Turns a simulated run into the lines of a trace while it goes. */
export function recorderOf({ crypto, onLine, group = 0, ...origin }: RecorderOptions): SimulationObserver {
  const nodes = new Map<string, StepTrace>();
  const onEvent = ({ atMs, who, kind, detail }: TraceEvent): void => {
    onLine({ type: "event", at: Math.round(atMs * 1000) / 1000, who, kind, detail });
  };
  return {
    onBegin: (names) => {
      for (const node of names) nodes.set(node, new StepTrace({ node, crypto }));
      const members = Object.fromEntries(names.map((name, index) => [index + 1, name]));
      onLine({ type: "trace", version: TRACE_VERSION, ...origin, members, at: 0 });
    },
    onStep: (atMs, node, step) => {
      if (step.group !== group) return;
      const line = nodes.get(node)?.record(step, atMs);
      if (line !== undefined) onLine(withLeaseLeft(withCommands(line, step), step.nowMs));
    },
    onEvent,
    onPayload: ({ payload, link, ...event }) => {
      const fields = payloadFields(payload);
      if (fields !== undefined)
        onEvent({ ...event, detail: JSON.stringify({ ...fields, link, crc32: crypto.crc32(payload) }) });
    },
  };
}

/** Names the requests and keys of a proposed batch, because a trace omits the bytes of a long one. */
function withCommands(line: StepLine, { input }: Step): StepLine {
  if (input.kind !== "propose") return line;
  return { ...line, input: { ...line.input, ...commandFields(commandsIn(input.bytes) ?? []) } };
}
