import { existsSync } from "node:fs";
import { basename, delimiter, join } from "node:path";

/** Node resets ignored signals at startup, which undoes `nohup`. But bash and zsh set this variable to the program they started. */
const STARTER = process.env["_"] ?? "";

export const IS_UNDER_NOHUP = basename(STARTER) === "nohup";

/** Builds a command line, wrapped in `nohup` if this process runs under it. Node resets a child's signals too. */
export function inheritingNohup(program: string, args: readonly string[]): [string, readonly string[]] {
  // A missing program should fail to start, and not look like one that has exited with 127.
  return IS_UNDER_NOHUP && exists(program) ? [STARTER, [program, ...args]] : [program, args];
}

function exists(program: string): boolean {
  const directories = program.includes("/") ? [""] : (process.env["PATH"] ?? "").split(delimiter);
  return directories.some((directory) => existsSync(join(directory, program)));
}
