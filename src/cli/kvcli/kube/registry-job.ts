import { notFound } from "../../../base/program-error.ts";
import type { Client } from "../../../client/client.ts";
import { labelOf, type ObjectName, REGISTRY } from "../../../kube/objects/names.ts";
import { visible } from "../../../kube/objects/object-text.ts";
import type { Registry, Typed } from "../../../kube/past/registry.ts";
import type { Run } from "../../shared/program/command.ts";
import { runJob } from "../../shared/program/job.ts";
import type { Json } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";

/** A run of `kvcli kube`, with its cluster. */
export interface KubeRun extends Run {
  readonly client: Client;
  readonly root: string;
  readonly typed: Typed;
}

export function withKubernetes<T>(run: Run, use: (run: KubeRun) => Promise<T>): Promise<T> {
  const { args } = run;
  const root = (args.optionalText("etcd-prefix") ?? REGISTRY).replace(/^\/*/, "/").replace(/\/*$/, "/");
  const object = ["object", "name"].flatMap((name) => args.optionalText(name) ?? []).join("/");
  const typed = { object: object || undefined, namespace: args.optionalText("namespace") };
  return withClient(run, async (client) => {
    const { items } = await client.range({ prefix: root, limit: 1, keysOnly: true });
    if (items.length > 0) return use({ ...run, client, root, typed });
    throw notFound(
      `Kubernetes has no keys below ${visible(root)}; pass the --etcd-prefix of your API server`,
    );
  });
}

/** One stage of the work, with a line of progress. */
export function inRegistry<T>(
  run: KubeRun,
  work: (registry: Registry, clearProgress: () => void) => Promise<T>,
  consequence = "nothing was changed",
): Promise<T> {
  const { client, root } = run;
  return runJob(run, consequence, (job, clearProgress) => work({ ...job, client, root }, clearProgress));
}

export function nameFields(name: ObjectName): Json {
  return { object: labelOf(name), namespace: name.namespace ?? null };
}
