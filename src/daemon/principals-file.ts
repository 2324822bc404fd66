import type { PrincipalsFile } from "../node/access/known-principals.ts";
import type { Log } from "../node/log.ts";
import { readPrincipals, writePrincipals } from "../storage/directory/text-files.ts";
import { formatPrincipals, parsePrincipals } from "./principals-text.ts";

/** The copy of the principals in a data directory. Errors are logged, and never fatal. */
export function principalsFile(directory: string, log: Log): PrincipalsFile {
  const warn = (event: string, error: unknown): void =>
    log("warning", event, { reason: error instanceof Error ? error.message : String(error) });
  return {
    read: () => {
      try {
        const text = readPrincipals(directory);
        return text === undefined ? new Map() : parsePrincipals(text);
      } catch (error) {
        warn("principals_unreadable", error);
        return new Map();
      }
    },
    write: (principals) => {
      try {
        writePrincipals(directory, formatPrincipals(principals));
        return true;
      } catch (error) {
        warn("principals_not_written", error);
        return false;
      }
    },
  };
}
