import type { Options, PositionalOptions } from "yargs";
import { TIME_FORMS } from "../../../core/base/text/point-in-time.ts";
import type { Command } from "../../shared/program/command.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { IDENTITY_OPTION } from "../../shared/syntax/backup-options.ts";
import { ETCD_FILE_OPTIONS } from "../../shared/syntax/snapshot-input.ts";
import { AT_OPTION } from "../../shared/syntax/time-option.ts";
import { SECRETS_OPTION } from "../kube/options.ts";

const SELECTOR: Readonly<Record<string, PositionalOptions>> = {
  object: { type: "string", describe: "only this KIND or KIND/NAME" },
  name: { type: "string", describe: "the object name, if the first argument is only a kind" },
};
const SHARED_OPTIONS: Readonly<Record<string, Options>> = {
  ...SECRETS_OPTION,
  "etcd-prefix": { type: "string", describe: "the API server's --etcd-prefix [/registry]" },
};
const NAMESPACE_OPTIONS: Readonly<Record<string, Options>> = {
  namespace: { type: "string", alias: "n", describe: "filter by namespace; defaults to all namespaces" },
  "all-namespaces": {
    type: "boolean",
    alias: "A",
    describe: "include all namespaces, overriding -n as in kubectl",
  },
};
const CHANGE_OPTIONS: Readonly<Record<string, Options>> = {
  ...NAMESPACE_OPTIONS,
  all: {
    type: "boolean",
    describe: "include controller activity, leases, events and status changes",
  },
  full: { type: "boolean", describe: "show long values in full" },
  ...SHARED_OPTIONS,
};
const LABELS_OPTION: Readonly<Record<string, Options>> = {
  selector: { type: "string", alias: "l", describe: "a label selector, as in kubectl" },
};

const changesCommand: Command = {
  usage: "changes [object] [name]",
  describe: "list user changes to Kubernetes objects, oldest first",
  positionals: SELECTOR,
  options: {
    since: { type: "string", describe: `start time: ${TIME_FORMS} [7d]` },
    ...CHANGE_OPTIONS,
    from: { type: "string", describe: "the backup for older changes [$KVD_BACKUP_DIR, or this machine's]" },
    ...IDENTITY_OPTION,
  },
  examples: [
    ["$0 kube changes --since 10m -n shop", "list recent changes in one namespace"],
    ["$0 kube changes deployment/web -n shop", "show changed fields and their authors for the last week"],
  ],
  run: timeLimited(async (run) => (await import("../kube/changes.ts")).changes(run)),
};

const restoreCommand: Command = {
  usage: "restore [object..]",
  describe: "restore objects and their dependents",
  details: "By default, objects are restored to their state just before deletion.",
  positionals: { object: { type: "string", describe: "KIND/NAME... or KIND NAME..., as in kubectl" } },
  options: {
    namespace: { type: "string", alias: "n", describe: "the objects' namespace [default]" },
    ...LABELS_OPTION,
    release: { type: "string", describe: "restore this Helm release's objects and release records" },
    ...AT_OPTION,
    "if-absent": {
      type: "boolean",
      describe: "with --at: restore only deleted objects, and leave existing ones unchanged",
    },
    from: {
      type: "string",
      describe: "restore from this backup, or from an etcd or kvd snapshot",
    },
    ...IDENTITY_OPTION,
    ...ETCD_FILE_OPTIONS,
    manifests: { type: "boolean", describe: "print YAML for kubectl apply instead of restoring" },
    force: { type: "boolean", describe: "also write the objects that the API server may not read or accept" },
    undo: {
      type: "string",
      describe: "undo the restore with this number, even if the API server is down",
    },
    "dry-run": { type: "boolean", describe: "show the full plan without applying it" },
    yes: { type: "boolean", alias: "y", describe: "restore without confirmation" },
    ...SHARED_OPTIONS,
  },
  examples: [
    ["$0 kube restore namespace/shop", "undo kubectl delete namespace shop; shows the plan and prompts"],
    ["$0 kube restore deploy/web cm/settings -n shop --at 10m", "restore them as of ten minutes ago"],
    ["$0 kube restore --release web -n shop", "undo helm uninstall web"],
    ["$0 kube restore namespace/shop --from etcd.db --manifests", "YAML from a snapshot, without a cluster"],
  ],
  run: timeLimited(async (run) => (await import("../kube/restore.ts")).restore(run)),
};

const getCommand: Command = {
  usage: "get [object] [name]",
  describe: "list or show Kubernetes objects",
  details: "Reads from the cluster or from a snapshot file.",
  positionals: SELECTOR,
  options: {
    from: { type: "string", describe: "an etcd or kvd snapshot, optionally compressed; - reads stdin" },
    ...NAMESPACE_OPTIONS,
    ...LABELS_OPTION,
    yaml: { type: "boolean", describe: "show every object in full" },
    ...SHARED_OPTIONS,
  },
  examples: [
    ["$0 kube get -n shop --from etcd.db", "list a namespace's objects, without a cluster"],
    ["$0 kube get deployment/web -n shop --from etcd.db", "print one object as YAML"],
  ],
  run: timeLimited(async (run) => (await import("../kube/get.ts")).get(run)),
};

const diffCommand: Command = {
  usage: "diff <old> <new> [object] [name]",
  describe: "compare the Kubernetes objects in two snapshots",
  positionals: {
    old: { type: "string", describe: "an etcd or kvd snapshot, optionally compressed" },
    new: { type: "string", describe: "a later snapshot" },
    ...SELECTOR,
  },
  options: CHANGE_OPTIONS,
  examples: [["$0 kube diff friday.db monday.db -n shop", "show what changed over the weekend"]],
  run: timeLimited(async (run) => (await import("../kube/diff.ts")).diff(run)),
};

export const kubeCommand: Command = {
  usage: "kube",
  describe: "inspect and restore Kubernetes objects",
  commands: [changesCommand, restoreCommand, getCommand, diffCommand],
  examples: [
    ["$0 kube changes --since 1h", "recent changes, field by field"],
    ["$0 kube restore namespace/shop", "undo kubectl delete namespace shop"],
    ["$0 kube get --from etcd.db", "list the objects in an etcd snapshot"],
  ],
};
