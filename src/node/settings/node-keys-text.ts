import { stringify } from "yaml";
import { z } from "zod";
import { fromHex } from "../../core/base/bytes.ts";
import { NODE_ID_MAX, nodeId } from "../../core/base/ids.ts";
import { KEY_BYTES } from "../../core/base/seams.ts";
import { parseYaml } from "../../system/files/yaml-file.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import type { NodeKeys } from "../runtime/base/node-keys.ts";

const FORMAT = 1;
/** Old keys are kept while handshakes may still use them. */
const KEYS_MAX = 16;
const HEAD =
  "# The secrets of this node, current keys first. Anyone who reads them can impersonate it.\n" +
  "# kvd rewrites this file when keys rotate.\n";

const key = () =>
  z.string().refine((text) => keyOf(text) !== undefined, "64 hexadecimal digits are required");

/** The serialized secrets, with hex-encoded keys. */
export const KEYS_SCHEMA = z.strictObject({
  /** Empty for a node that generated its own key pair. */
  private_keys: z.array(key()).max(KEYS_MAX),
  cluster_keys: z.array(key()).min(1).max(KEYS_MAX),
  founder: z.strictObject({ id: z.string().min(1).max(64), verifier: key() }).optional(),
  member_keys: z
    .array(z.strictObject({ id: z.number().int().min(1).max(NODE_ID_MAX), key: key() }))
    .max(NODE_ID_MAX)
    .optional(),
});
const fileSchema = KEYS_SCHEMA.extend({ format: z.number() });

/** Serializes the key file of a data directory. */
export function formatNodeKeys(keys: NodeKeys): string {
  return HEAD + stringify({ format: FORMAT, ...keysBody(keys) }, { lineWidth: 0 });
}

/** Parses a key file. Throws a descriptive Error if it is invalid. */
export function parseNodeKeys(text: string): NodeKeys {
  const { format: _, ...body } = parseYaml(text, fileSchema, "a node key file", [FORMAT]);
  if (body.private_keys.length === 0) throw new Error("private_keys: at least one is required");
  return nodeKeysOf(body);
}

export function keysBody({
  pairs,
  clusterKeys,
  founder: firstAdmin,
  memberKeys,
}: NodeKeys): z.infer<typeof KEYS_SCHEMA> {
  return {
    private_keys: pairs.map(({ privateKey }) => privateKey.toHex()),
    cluster_keys: clusterKeys.map((bytes) => bytes.toHex()),
    ...(firstAdmin && { founder: { id: firstAdmin.id, verifier: firstAdmin.verifier.toHex() } }),
    ...(memberKeys && {
      member_keys: [...memberKeys].map(([id, publicKey]) => ({ id: Number(id), key: publicKey.toHex() })),
    }),
  };
}

export function nodeKeysOf(body: z.infer<typeof KEYS_SCHEMA>): NodeKeys {
  const { private_keys, cluster_keys, founder: firstAdmin, member_keys } = body;
  return {
    pairs: private_keys.map((text) => new SystemCrypto().keyPair(checkedKey(text))),
    clusterKeys: cluster_keys.map(checkedKey),
    founder: firstAdmin && { id: firstAdmin.id, verifier: checkedKey(firstAdmin.verifier) },
    ...(member_keys && {
      memberKeys: new Map(member_keys.map((member) => [nodeId(member.id), checkedKey(member.key)])),
    }),
  };
}

/** Parses 64 hexadecimal digits; undefined for anything else. */
export function keyOf(text: string): Uint8Array | undefined {
  const bytes = fromHex(text);
  return bytes?.length === KEY_BYTES ? bytes : undefined;
}

function checkedKey(text: string): Uint8Array {
  const bytes = keyOf(text);
  if (bytes === undefined) throw new Error("64 hexadecimal digits are required");
  return bytes;
}
