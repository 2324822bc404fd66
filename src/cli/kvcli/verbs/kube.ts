import type { Options, PositionalOptions } from "yargs";
import { MOMENT_FORMS } from "../../../base/moment.ts";
import type { Command } from "../../shared/program/command.ts";
import { IDENTITY_OPTION } from "../../shared/syntax/backup-options.ts";
import { AT_OPTION } from "../../shared/syntax/moment-option.ts";
import { SECRETS_OPTION } from "../kube/options.ts";

const NAME: PositionalOptions = { type: "string", describe: "the name, if the first word is only a kind" };
const SHARED_OPTIONS: Readonly<Record<string, Options>> = {
  ...SECRETS_OPTION,
  "etcd-prefix": { type: "string", describe: "the API server's option of that name [/registry]" },
};

const changesCommand: Command = {
  usage: "changes [object] [name]",
  describe: "list what has happened to Kubernetes' objects, oldest first",
  positionals: { object: { type: "string", describe: "only this KIND or KIND/NAME" }, name: NAME },
  options: {
    since: { type: "string", describe: `from this time on: ${MOMENT_FORMS} [1h]` },
    namespace: { type: "string", alias: "n", describe: "only this namespace; by default all" },
    "all-namespaces": {
      type: "boolean",
      alias: "A",
      describe: "every namespace, even with -n, as in kubectl",
    },
    all: { type: "boolean", describe: "also show leases, events and changes of status" },
    full: { type: "boolean", describe: "show long values in full" },
    ...SHARED_OPTIONS,
  },
  examples: [
    ["$0 kube changes --since 10m -n shop", "what has happened in one namespace"],
    ["$0 kube changes deployment/web -n shop", "who has changed which fields in the last hour"],
  ],
  run: async (run) => (await import("../kube/changes.ts")).changes(run),
};

const restoreCommand: Command = {
  usage: "restore <object> [name]",
  describe: "bring back an object with all that belongs to it, by default from just before its deletion",
  positionals: { object: { type: "string", describe: "KIND/NAME, as in kubectl" }, name: NAME },
  options: {
    namespace: { type: "string", alias: "n", describe: "the object's namespace [default]" },
    ...AT_OPTION,
    "if-absent": {
      type: "boolean",
      describe: "with --at, only bring back deleted objects, and leave all that exist",
    },
    from: { type: "string", describe: "take the objects from this directory of kvadm backup run" },
    ...IDENTITY_OPTION,
    manifests: { type: "boolean", describe: "change nothing, and print YAML for kubectl apply" },
    "dry-run": { type: "boolean", describe: "only show the plan, with every object" },
    yes: { type: "boolean", alias: "y", describe: "restore without asking" },
    ...SHARED_OPTIONS,
  },
  examples: [
    ["$0 kube restore namespace/shop", "undo kubectl delete namespace shop; shows the plan and asks"],
    ["$0 kube restore deployment/web -n shop --at 10m", "as it was ten minutes ago"],
    [
      "$0 kube restore crd/widgets.example.com --from /srv/kvd",
      "a definition with its objects, from a backup",
    ],
  ],
  run: async (run) => (await import("../kube/restore.ts")).restore(run),
};

export const kubeCommand: Command = {
  usage: "kube",
  describe: "see what has changed in Kubernetes, and bring deleted objects back",
  commands: [changesCommand, restoreCommand],
  examples: [
    ["$0 kube changes --since 1h", "what has happened, field by field"],
    ["$0 kube restore namespace/shop", "undo kubectl delete namespace shop"],
  ],
};
