import { compareBytes, prefixEnd } from "../../core/base/bytes.ts";
import { keyText, shownKey, textBytes } from "../../core/kv/key-text.ts";
import { misuse } from "../arguments/misuse.ts";
import type { RestoreOptions } from "../options.ts";
import type { RestoreStep } from "../replies.ts";
import { watchedInterval } from "../watches/watches.ts";

/** Under any `--etcd-prefix` of the API server. */
const VOLUME = /^\/(?:[^/]+\/)+persistentvolume(?:claim)?s\//;
const COMMON_KINDS = [
  "namespace",
  "minion",
  "pod",
  "configmap",
  "secret",
  "serviceaccount",
  "services/spec",
  "deployment",
  "replicaset",
  "statefulset",
  "daemonset",
  "job",
  "cronjob",
  "role",
  "rolebinding",
];
/** The directory of a common or a custom kind. Other applications may use `/registry/` too. */
const KIND = new RegExp(`^/registry/(?:${COMMON_KINDS.join("|")}|[^/]+\\.[^/]+/[^/]+)s/`);

export function belongsToKubernetes(key: Uint8Array): boolean {
  return [VOLUME, KIND].some((pattern) => pattern.test(keyText(key)));
}

/**
 * Throws `bad_request` for a step that Kubernetes may answer by erasing a volume or deleting other objects. It is safe to
 * write back the objects of one kind, and to undo that.
 */
export function refuseKubernetesStep(
  { action, difference: { key } }: RestoreStep,
  options: Omit<RestoreOptions, "from">,
  force: string,
): void {
  const risk = action === "leave" ? undefined : riskOf(keyText(key), action, options);
  if (risk !== undefined)
    throw misuse(
      `nothing was restored: ${shownKey(key)} belongs to Kubernetes, and this restore ${risk}; use kvcli kube restore, or add ${force}`,
    );
}

function riskOf(
  key: string,
  action: "put" | "delete",
  options: Omit<RestoreOptions, "from">,
): string | undefined {
  if (VOLUME.test(key)) return "could make it erase a volume";
  const [kind] = KIND.exec(key) ?? [];
  if (kind === undefined) return undefined;
  if (action === "delete" && options.only === undefined) return "would delete that newer object";
  const { start, end } = watchedInterval(options);
  const kindEnd = prefixEnd(textBytes(kind));
  const isOneKind = keyText(start).startsWith(kind) && end && kindEnd && compareBytes(end, kindEnd) <= 0;
  return isOneKind ? undefined : "covers several kinds without checking their owners";
}
