// The check takes its commands from the manual, so a command that changes there is run as it stands, or is missed.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../../framework/repository.ts";

const MANUAL = [
  "guides/migrate-from-etcd",
  "guides/kubeadm",
  "guides/kubernetes-undo",
  "guides/restore",
  "guides/helm",
]
  .map((name) => readFileSync(join(REPOSITORY, "docs", `${name}.md`), "utf8"))
  .join("\n");

/** The first fenced block that has these words. */
export function block(words: string): string {
  const blocks = [...MANUAL.matchAll(/^ *```\w*\n(.*?)\n *```$/gms)].map(([, text = ""]) => text);
  return blocks.find((text) => text.includes(words)) ?? assert.fail(`no block of the manual has: ${words}`);
}

/** Returns the text, if the manual has it in backquotes. */
export function quoted(text: string): string {
  assert.ok(MANUAL.includes(`\`${text}\``), `the manual lacks: ${text}`);
  return text;
}

/** The part of a program's output that the pattern's group matches, such as the command that it advises. */
export function advised(output: string, pattern: RegExp): string {
  return pattern.exec(output)?.[1] ?? assert.fail(`${pattern} is not in: ${output}`);
}
