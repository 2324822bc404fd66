import { basename } from "node:path";
import { usageError } from "../../../core/base/program-error.ts";
import { GROUP_OPTION } from "../../shared/capture/group-option.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { Result } from "../../shared/program/result.ts";
import { readTraces, TRACE_FILES } from "../joint-trace.ts";
import { PageFile } from "../page-file.ts";
import { STRETCH_OPTIONS } from "../transcript-options.ts";

const DEFAULT_PAGE = "kvlab-view.html";

/** `kvlab view FILE...`: recorded traces in the debugger. */
export const labViewCommand: Command = {
  usage: "view <files..>",
  describe: "build a single-file HTML debugger from traces",
  positionals: TRACE_FILES,
  options: {
    html: { type: "string", describe: `the file to write [${DEFAULT_PAGE}]` },
    ...STRETCH_OPTIONS,
    ...GROUP_OPTION,
  },
  examples: [
    ["$0 view incident.capture", "view a file from kvadm trace capture"],
    ["$0 view n1.jsonl n2.jsonl n3.jsonl", "a lane for each node"],
    ["$0 view *.jsonl --from 60000 --to 120000 --html late.html", "only the second minute"],
  ],
  run: view,
};

async function view(run: Run): Promise<Result> {
  const files = run.args.texts("files");
  const path = run.args.optionalText("html") ?? DEFAULT_PAGE;
  const scenario = files.find((file) => file.endsWith(".chi"));
  if (scenario !== undefined)
    throw usageError(
      `'${scenario}' is a scenario, which must be run first: kvlab chi ${scenario} --html ${path}`,
    );
  const page = await PageFile.at(run, path);
  const status = await readTraces(run, files, page.recording.add);
  const { moments } = await page.write(files.map((file) => basename(file)).join(" "));
  const json = { file: path, moments: moments.length, omitted_lines: page.recording.omitted };
  return { kind: "lab_view", json, text: "", status };
}
