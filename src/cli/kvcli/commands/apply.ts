import { IMPORT_FORMATS } from "../../../tools/import/format.ts";
import type { Command } from "../../shared/program/command.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { FORMAT_OPTIONS, LITERAL_OPTION } from "../data/import-source.ts";

/** `kvcli apply --prefix P SOURCE...`: shows a plan and applies it once confirmed. */
export const applyCommand: Command = {
  usage: "apply [source..]",
  describe: "make a prefix equal to a directory, a file or another prefix",
  details:
    "Several sources are merged: a later one wins, and its null removes a setting. " +
    "The changes are one transaction, and keys with a lease or a TTL are left alone. " +
    "The exit code is 1 if the prefix has changed since the plan, or if a dry run finds changes to make.",
  positionals: {
    source: {
      type: "string",
      array: true,
      describe: "a directory, a YAML or JSON file, or a file that import reads; - is stdin",
    },
  },
  options: {
    ...KEY_OPTIONS,
    prefix: { type: "string", describe: "the prefix to change, such as app/" },
    "from-prefix": { type: "string", describe: "take the keys of this prefix as the source" },
    rev: { type: "string", describe: "take the prefix, or --from-prefix, as of this revision" },
    strip: { type: "string", describe: "remove this prefix from the names in the source, as for an export" },
    ...FORMAT_OPTIONS,
    format: { ...FORMAT_OPTIONS["format"], choices: [...IMPORT_FORMATS, "yaml"] },
    ...LITERAL_OPTION,
    "split-lists": { type: "boolean", describe: "store a key for each item of a list, as Traefik expects" },
    prune: { type: "boolean", describe: "delete the keys that the source lacks" },
    "allow-empty": { type: "boolean", describe: "accept a source without keys" },
    "dry-run": { type: "boolean", describe: "show the plan without applying it" },
    "if-rev": {
      type: "string",
      describe: "apply only if nothing has changed since the dry run that printed this",
    },
    "in-parts": { type: "boolean", describe: "use several transactions if the plan does not fit in one" },
    force: { type: "boolean", describe: "also change Kubernetes objects" },
    "show-values": { type: "boolean", describe: "show values in the plan, also outside a terminal" },
    "keys-only": { type: "boolean", describe: "omit values from the plan, also in a terminal" },
    full: { type: "boolean", describe: "where values are shown, include long and binary ones in full" },
    yes: { type: "boolean", alias: "y", describe: "apply without confirmation" },
  },
  examples: [
    ["$0 apply --prefix app/ config.yaml", "show the differences, and ask"],
    ["$0 apply --prefix app/ config/ --prune --yes", "one key for each file; delete the other keys"],
    ["$0 apply --prefix app/ config.yaml --prune --dry-run", "exit with code 1 if the prefix has drifted"],
    ["$0 apply --prefix prod/ base.yaml prod.yaml --prune", "merge an environment's file into a common one"],
    ["$0 apply --prefix app/ --rev 41 --prune", "return to revision 41 in one transaction"],
    ["$0 apply --prefix copy/ --from-prefix app/", "copy a configuration"],
  ],
  run: timeLimited(async (run) => (await import("../config/apply.ts")).apply(run)),
};
