import { appendFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus, release } from "node:os";
import { pageHead, pageSection } from "./page.ts";
import { markdownOf, type Table, withoutDetails } from "./table.ts";

export interface Output {
  /** Whether stdout gets JSON lines instead of Markdown. */
  readonly json: boolean;
  /** Whether Markdown tables have all their columns. */
  readonly wide: boolean;
  /** The path of a page to write as well. */
  readonly html: string | undefined;
}

/** Writes each table as soon as it is complete, so that an interrupted run keeps its results. */
export class Report {
  readonly #output: Output;

  constructor(title: string, output: Output) {
    this.#output = output;
    const notes = [
      `Servers and clients share ${availableParallelism()} cores (${cpus()[0]?.model}); Linux ${release()}, Node ${process.version}.`,
      `Arguments: ${process.argv.slice(2).join(" ") || "none"}`,
    ];
    if (output.html !== undefined) writeFileSync(output.html, pageHead(title, notes));
    if (!output.json) console.log(`# ${title}\n\n${notes.join("\n")}`);
  }

  add<Row>(table: Table<Row>, { isInJson = true } = {}): void {
    const { json, wide, html } = this.#output;
    if (html !== undefined) appendFileSync(html, pageSection(table));
    if (!json)
      console.log(
        [
          `\n## ${table.title}`,
          ...(table.notes ?? []),
          markdownOf(wide ? table : withoutDetails(table)),
        ].join("\n\n"),
      );
    else if (isInJson)
      for (const row of table.rows) console.log(JSON.stringify({ table: table.title, ...row }));
  }
}
