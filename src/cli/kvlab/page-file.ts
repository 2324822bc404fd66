import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { access, constants } from "node:fs/promises";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import type { Options } from "yargs";
import { usageError } from "../../core/base/program-error.ts";
import type { Execution } from "../../lab/debugger/execution.ts";
import { Recording } from "../../lab/view/recording.ts";
import { local, WholeFile } from "../../system/files/whole-file.ts";
import { PACKAGE_ROOT } from "../../system/io/package-root.ts";
import type { Run } from "../shared/program/command.ts";
import { formatOf } from "../shared/program/output.ts";

/** scripts/bundle-page.mjs writes the script and the style sheet here. */
const ASSETS = `${PACKAGE_ROOT}/build/programs/view`;

/** The `--html` option, for a command that can show `what` in the debugger. */
export function htmlOption(what: string): Readonly<Record<string, Options>> {
  return { html: { type: "string", describe: `write ${what} to this file, as an HTML debugger` } };
}

/** A pending debugger page and its recording. */
export class PageFile {
  readonly recording = new Recording();
  readonly #run: Run;
  readonly #path: string;

  private constructor(run: Run, path: string) {
    this.#run = run;
    this.#path = path;
  }

  /** The page that `--html` asks for, if any. */
  static async wanted(run: Run): Promise<PageFile | undefined> {
    const path = run.args.optionalText("html");
    return path === undefined ? undefined : await PageFile.at(run, path);
  }

  /** Rejects a bad path before the work begins. */
  static async at(run: Run, path: string): Promise<PageFile> {
    // In `--html *.jsonl` the page would replace the first trace.
    if (!/\.html?$/i.test(path))
      throw usageError(`--html: '${path}' does not end in .html; specify the output file, such as run.html`);
    await local(path, () => access(dirname(path), constants.W_OK));
    return new PageFile(run, path);
  }

  /** Writes the debugger page for the recording. */
  async write(title: string, unit: Execution["unit"] = "ms"): Promise<Execution> {
    return await this.writeExecution(this.recorded(title, unit));
  }

  /** The recording as an execution. Throws a usage error if it is empty. */
  recorded(title: string, unit: Execution["unit"]): Execution {
    if (this.recording.isEmpty)
      throw usageError(
        `'${this.#path}' was not written: nothing was recorded in that time; check --from and --to`,
      );
    return this.recording.execution({ title, unit, notes: this.#notes() });
  }

  /** Replaces the file and prints a note to stderr. */
  async writeExecution(execution: Execution): Promise<Execution> {
    await WholeFile.save(this.#path, Buffer.from(pageHtml(execution)), true);
    for (const note of execution.notes) this.say(note);
    this.say(`wrote ${execution.moments.length} moments; open ${pathToFileURL(this.#path)}`);
    return execution;
  }

  /** Prints a human-readable note to stderr. */
  say(text: string): void {
    const run = this.#run;
    if (!run.args.flag("quiet") && formatOf(run, "table") !== "json") run.terminal.err(`kvlab: ${text}\n`);
  }

  #notes(): readonly string[] {
    const { wallMs, omitted } = this.recording;
    return [
      ...(wallMs === undefined ? [] : [`0 ms is ${new Date(wallMs).toISOString()}`]),
      ...(omitted === 0
        ? []
        : [`the first ${omitted} lines were omitted; select another range with --from and --to`]),
    ];
  }
}

/**
 * The debugger as one HTML document. The execution is embedded as base64, so none of its text is ever parsed as markup.
 * The content security policy allows only the inline script and style sheet, and blocks all requests.
 */
export function pageHtml(execution: Execution): string {
  const script = readFileSync(`${ASSETS}/page.js`, "utf8");
  const style = readFileSync(`${ASSETS}/page.css`, "utf8");
  const policy = [
    "default-src 'none'",
    `script-src ${hashOf(script)}`,
    `style-src ${hashOf(style)}`,
    "base-uri 'none'",
    "form-action 'none'",
    "require-trusted-types-for 'script'",
  ];
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy.join("; ")}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>kvlab view</title>
<style>${style}</style>
</head>
<body>
<div id="page">Loading. If this text stays, JavaScript is off or the file is incomplete.</div>
<script id="execution" type="application/gzip">${gzipSync(JSON.stringify(execution)).toString("base64")}</script>
<script type="module">${script}</script>
</body>
</html>
`;
}

function hashOf(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}
