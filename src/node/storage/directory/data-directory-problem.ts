import { ProgramError, type Reason } from "../../../core/base/program-error.ts";
import type { DataDirectoryCode } from "./data-directory-error.ts";
import { DataDirectoryError } from "./data-directory-error.ts";

/** The reason indicates whether a restart can help. See `kvd help exit-codes`. */
const REASONS: Readonly<Record<DataDirectoryCode, Reason>> = {
  missing: "local",
  unreadable: "local",
  empty: "local",
  not_empty: "unsafe",
  not_kvd: "unsafe",
  in_use: "unsafe",
  newer_format: "unsafe",
  damaged: "unhealthy",
  amnesia: "unhealthy",
};

/** Converts a data directory error to a ProgramError. Returns any other error unchanged. */
export function dataDirectoryProblem(error: unknown): unknown {
  if (!(error instanceof DataDirectoryError)) return error;
  return new ProgramError(error.message, { reason: REASONS[error.code], code: error.code, cause: error });
}
