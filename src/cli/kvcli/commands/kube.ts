import type { Options, PositionalOptions } from "yargs";
import { MOMENT_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { Command } from "../../shared/program/command.ts";
import { IDENTITY_OPTION } from "../../shared/syntax/backup-options.ts";
import { AT_OPTION } from "../../shared/syntax/time-option.ts";
import { SECRETS_OPTION } from "../kube/options.ts";

const SELECTOR: Readonly<Record<string, PositionalOptions>> = {
  object: { type: "string", describe: "only this KIND or KIND/NAME" },
  name: { type: "string", describe: "the name, if the first word is only a kind" },
};
const SHARED_OPTIONS: Readonly<Record<string, Options>> = {
  ...SECRETS_OPTION,
  "etcd-prefix": { type: "string", describe: "the API server's option of that name [/registry]" },
};
const NAMESPACE_OPTIONS: Readonly<Record<string, Options>> = {
  namespace: { type: "string", alias: "n", describe: "only this namespace; by default all" },
  "all-namespaces": { type: "boolean", alias: "A", describe: "every namespace, even with -n, as in kubectl" },
};
const CHANGE_OPTIONS: Readonly<Record<string, Options>> = {
  ...NAMESPACE_OPTIONS,
  all: {
    type: "boolean",
    describe: "also show the work of controllers, leases, events and changes of status",
  },
  full: { type: "boolean", describe: "show long values in full" },
  ...SHARED_OPTIONS,
};
const LABELS_OPTION: Readonly<Record<string, Options>> = {
  selector: { type: "string", alias: "l", describe: "the objects with these labels, as in kubectl" },
};

const changesCommand: Command = {
  usage: "changes [object] [name]",
  describe: "list what people have done to Kubernetes' objects, oldest first",
  positionals: SELECTOR,
  options: {
    since: { type: "string", describe: `from this time on: ${MOMENT_FORMS} [7d]` },
    ...CHANGE_OPTIONS,
    from: { type: "string", describe: "the backup for older changes [$KVD_BACKUP_DIR, or this machine's]" },
    ...IDENTITY_OPTION,
  },
  examples: [
    ["$0 kube changes --since 10m -n shop", "what has happened in one namespace"],
    ["$0 kube changes deployment/web -n shop", "who has changed which fields in the last week"],
  ],
  run: async (run) => (await import("../kube/changes.ts")).changes(run),
};

const restoreCommand: Command = {
  usage: "restore [object..]",
  describe: "bring back objects with all that belongs to them, by default from just before their deletion",
  positionals: { object: { type: "string", describe: "KIND/NAME... or KIND NAME..., as in kubectl" } },
  options: {
    namespace: { type: "string", alias: "n", describe: "the objects' namespace [default]" },
    ...LABELS_OPTION,
    release: { type: "string", describe: "the objects of this Helm release, and Helm's records of it" },
    ...AT_OPTION,
    "if-absent": {
      type: "boolean",
      describe: "with --at, only bring back deleted objects, and leave all that exist",
    },
    from: {
      type: "string",
      describe: "take the objects from this backup, or this snapshot file of etcd or kvd",
    },
    ...IDENTITY_OPTION,
    manifests: { type: "boolean", describe: "change nothing, and print YAML for kubectl apply" },
    force: { type: "boolean", describe: "also write the objects that the API server may not read or accept" },
    undo: {
      type: "string",
      describe: "take back the restore with this number, even if the API server is down",
    },
    "dry-run": { type: "boolean", describe: "only show the plan, with every object" },
    yes: { type: "boolean", alias: "y", describe: "restore without asking" },
    ...SHARED_OPTIONS,
  },
  examples: [
    ["$0 kube restore namespace/shop", "undo kubectl delete namespace shop; shows the plan and asks"],
    ["$0 kube restore deploy/web cm/settings -n shop --at 10m", "as they were ten minutes ago"],
    ["$0 kube restore --release web -n shop", "undo helm uninstall web"],
    ["$0 kube restore namespace/shop --from etcd.db --manifests", "YAML from a snapshot, without a cluster"],
  ],
  run: async (run) => (await import("../kube/restore.ts")).restore(run),
};

const getCommand: Command = {
  usage: "get [object] [name]",
  describe: "list Kubernetes' objects in a snapshot file or in the cluster, or show one",
  positionals: SELECTOR,
  options: {
    from: { type: "string", describe: "a snapshot file of etcd or kvd, also zipped; - reads stdin" },
    ...NAMESPACE_OPTIONS,
    ...LABELS_OPTION,
    yaml: { type: "boolean", describe: "show every object in full" },
    ...SHARED_OPTIONS,
  },
  examples: [
    ["$0 kube get -n shop --from etcd.db", "the objects of a namespace; it needs no cluster"],
    ["$0 kube get deployment/web -n shop --from etcd.db", "one of them as YAML"],
  ],
  run: async (run) => (await import("../kube/get.ts")).get(run),
};

const diffCommand: Command = {
  usage: "diff <old> <new> [object] [name]",
  describe: "tell which of Kubernetes' objects differ between two snapshot files, field by field",
  positionals: {
    old: { type: "string", describe: "a snapshot file of etcd or kvd, also zipped" },
    new: { type: "string", describe: "a later one" },
    ...SELECTOR,
  },
  options: CHANGE_OPTIONS,
  examples: [["$0 kube diff friday.db monday.db -n shop", "what has changed over the weekend"]],
  run: async (run) => (await import("../kube/diff.ts")).diff(run),
};

export const kubeCommand: Command = {
  usage: "kube",
  describe: "see what has changed in Kubernetes, and bring deleted objects back",
  commands: [changesCommand, restoreCommand, getCommand, diffCommand],
  examples: [
    ["$0 kube changes --since 1h", "what has happened, field by field"],
    ["$0 kube restore namespace/shop", "undo kubectl delete namespace shop"],
    ["$0 kube get --from etcd.db", "the objects in a snapshot of etcd"],
  ],
};
