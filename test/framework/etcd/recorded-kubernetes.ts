import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Client } from "../../../src/client/client.ts";
import { REPOSITORY } from "../repository.ts";

/** From a run of the check `kube-undo` with Kubernetes 1.34. Values are in base64. */
interface Recording {
  /** The writes in which the namespace `shop` is filled, changed and deleted. A delete has no value. */
  readonly writes: readonly { readonly key: string; readonly value?: string }[];
  /** For each kind a stored value, and what `kubectl get -o json` made of it. */
  readonly samples: readonly {
    readonly value: string;
    readonly served: { kind: string; metadata: object };
  }[];
}

export const RECORDING: Recording = JSON.parse(
  gunzipSync(readFileSync(join(REPOSITORY, "test/framework/etcd/recording.json.gz"))).toString(),
);

/** All values that a key below /registry/ had. */
export function valuesOf(path: string): readonly Buffer[] {
  return RECORDING.writes.flatMap(({ key, value }) =>
    key === `/registry/${path}` && value ? [Buffer.from(value, "base64")] : [],
  );
}

export async function replay(client: Client, writes = RECORDING.writes): Promise<void> {
  for (const { key, value } of writes)
    await (value === undefined ? client.delete(key) : client.put(key, Buffer.from(value, "base64")));
}
