import { ProgramError } from "../../../core/base/program-error.ts";
import { yesOrNo } from "../../../core/base/text/yes-no.ts";
import type { Terminal } from "./terminal.ts";

/** Rejects unless the user answers yes. */
export async function demandYes(terminal: Terminal, question: string, refusal = "nothing was changed") {
  if (yesOrNo(await terminal.ask(`${question} [y/N] `)) !== true) throw notConfirmed(refusal);
}

export function notConfirmed(message: string): ProgramError {
  return new ProgramError(message, { reason: "usage", code: "not_confirmed" });
}
