import { Transcript } from "../../../lab/report/transcript.ts";
import { GROUP_OPTION } from "../../shared/capture/group-option.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import type { Text } from "../../shared/program/result.ts";
import { readTraces, TRACE_FILES } from "../joint-trace.ts";
import type { AlignedLine } from "../trace-reader.ts";
import { TRANSCRIPT_OPTIONS, widthOf } from "../transcript-options.ts";

/** `kvlab trace FILE...`: prints traces of real nodes as a transcript. */
export const labTraceCommand: Command = {
  usage: "trace <files..>",
  describe: "show recorded traces side by side, aligned by their wall clocks",
  positionals: TRACE_FILES,
  options: { ...TRANSCRIPT_OPTIONS, ...GROUP_OPTION },
  examples: [
    ["$0 trace n1.jsonl n2.jsonl n3.jsonl | less -S", "a column for each node"],
    ["$0 trace n1.jsonl --from 5000 --to 6000", "show seconds 5 to 6, relative to the earliest trace"],
    ["$0 trace n1.jsonl n2.jsonl -o json", "as one trace"],
  ],
  run: trace,
};

function trace(run: Run): Promise<ExitCode> {
  const widthFor = widthOf(run);
  let transcript: Transcript | undefined;
  const textOf = (line: AlignedLine): Text => {
    const rows: string[] = [];
    if (line.type === "trace" && transcript === undefined) {
      const { members, wallMs } = line;
      transcript = new Transcript({ members, width: widthFor(Object.keys(members).length) });
      if (wallMs !== undefined) rows.push(`0 ms is ${new Date(wallMs).toISOString()}`);
    }
    return [...rows, ...(transcript?.add(line) ?? [])].map((row) => `${row}\n`);
  };
  return readTraces(run, run.args.texts("files"), (line) =>
    printResult(run, { kind: undefined, json: () => ({ ...line }), text: () => textOf(line) }),
  );
}
