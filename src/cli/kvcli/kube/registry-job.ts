import { statSync } from "node:fs";
import type { Client } from "../../../client/client.ts";
import { notFound } from "../../../core/base/program-error.ts";
import { labelOf, type ObjectName, REGISTRY } from "../../../tools/kube/objects/names.ts";
import { visible } from "../../../tools/kube/objects/object-text.ts";
import type { KeyReader, Registry, Typed } from "../../../tools/kube/past/registry.ts";
import type { Run } from "../../shared/program/command.ts";
import { runJob } from "../../shared/program/job.ts";
import { print } from "../../shared/program/output.ts";
import type { Json } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";

export const UNCHANGED = "nothing was changed";

/** A `kvcli kube` invocation and its data source: a cluster or a file. */
export interface KubeRun<Reader extends KeyReader = Client> extends Run {
  readonly client: Reader;
  readonly root: string;
}

export function rootOf({ args }: Run): string {
  return (args.optionalText("etcd-prefix") ?? REGISTRY).replace(/^\/*/, "/").replace(/\/*$/, "/");
}

/** The selector of a command that takes `[object] [name]`. */
export function typedOf({ args }: Run): Typed {
  const object = ["object", "name"].flatMap((name) => args.optionalText(name) ?? []).join("/");
  const namespace = args.flag("all-namespaces") ? undefined : args.optionalText("namespace");
  return { object: object || undefined, namespace };
}

/** The `--from` path, unless it is a backup directory. */
export function snapshotPathOf({ args }: Run): string | undefined {
  const path = args.optionalPath("from");
  const isDirectory = (path: string): boolean =>
    statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
  // The backup reader reports the error for a URL.
  return path === undefined || path.includes("://") || isDirectory(path) ? undefined : path;
}

export function withKubernetes<T>(run: Run, use: (run: KubeRun) => Promise<T>): Promise<T> {
  const root = rootOf(run);
  return withClient(run, async (client) => {
    const { items } = await client.range({ prefix: root, limit: 1, keysOnly: true });
    if (items.length === 0) throw noKubernetes(root);
    return use({ ...run, client, root });
  });
}

export function noKubernetes(root: string, where = ""): Error {
  return notFound(
    `Kubernetes has no keys below ${visible(root)}${where}; pass the --etcd-prefix of your API server`,
  );
}

/** A processing stage with a progress line. `beforeOutput` clears the line if output would overlap it. */
export function inRegistry<T, Reader extends KeyReader>(
  run: KubeRun<Reader>,
  work: (registry: Registry<Reader>, beforeOutput: () => void) => Promise<T>,
  consequence = UNCHANGED,
): Promise<T> {
  const { client, root, terminal } = run;
  return runJob(run, consequence, (job, clearProgress) =>
    work({ ...job, client, root }, () => terminal.isOutputTty && clearProgress()),
  );
}

export function tell(run: Run, message: string): void {
  print(run, { note: `kvcli: ${message}\n` });
}

export function nameFields(name: ObjectName): Json {
  return { object: labelOf(name), namespace: name.namespace ?? null };
}
