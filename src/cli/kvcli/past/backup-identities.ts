import { usageError } from "../../../core/base/program-error.ts";
import type { AskIdentities } from "../../../tools/history/backup.ts";
import type { Run } from "../../shared/program/command.ts";
import { identitiesOf } from "../../shared/syntax/backup-options.ts";

/** Reads `--identity`, or asks for a file, once a backup turns out to be encrypted. */
export function identityAsker(run: Run): AskIdentities {
  let identities: Promise<readonly string[]> | undefined;
  return (directory) => {
    identities ??= identitiesFor(run, directory);
    return identities;
  };
}

async function identitiesFor(run: Run, directory: string): Promise<readonly string[]> {
  const { args, terminal } = run;
  const problem = `the backup in ${directory} is encrypted`;
  const typed = args.optionalText("identity");
  const path =
    typed ?? (terminal.isInteractive ? (await terminal.ask(`${problem}; identity file: `)).trim() : "");
  if (path === "") throw usageError(`${problem}: specify its private key file with --identity`);
  return identitiesOf(run, path);
}
