import type { Options } from "yargs";
import { equalBytes } from "../../../core/base/bytes.ts";
import { newIncarnation } from "../../../core/base/incarnation.ts";
import { localError, usageError } from "../../../core/base/program-error.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { DEFAULT_PORT, formatEndpoint, parseEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { NodeKeys } from "../../../node/runtime/access/node-keys.ts";
import type { ClusterPlan } from "../../../node/settings/cluster-file.ts";
import { parseClusterFile, planCluster } from "../../../node/settings/cluster-file.ts";
import { type NodePlan, parseNodeFile, plannedMember } from "../../../node/settings/node-file.ts";
import { keyOf } from "../../../node/settings/node-keys-text.ts";
import type { InitialIdentity } from "../../../node/storage/format/identity-record.ts";
import {
  HAND_WRITTEN_BYTES_MAX,
  type InputKind,
  readText,
  readTextOrInput,
} from "../../../system/files/text-file.ts";
import {
  isRegularFile,
  publicSecret,
  readPrivateFile,
  readSavedText,
  type SavedText,
} from "../../../system/io/private-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { listenAddress } from "../../../system/text/listen-address.ts";
import { checkedPath } from "../../../system/text/path-text.ts";
import type { Run } from "../program/command.ts";
import { configOf } from "./config-options.ts";

/** Validates the text of a node file or cluster file before parsing. Throws to reject it. */
export type FileCheck = (path: string, text: string) => Promise<void>;

/** Options that select the node to create and its directory. */
export const NODE_OPTIONS: Readonly<Record<string, Options>> = {
  "node-file": {
    type: "string",
    describe: "the file that kvadm cluster new --out wrote for this node; - reads stdin",
  },
  "node-key": {
    type: "string",
    describe: "the private key file, if this node generated its own with kvd key new",
  },
  cluster: { type: "string", describe: "the file that kvadm cluster new wrote for an unencrypted cluster" },
  node: { type: "string", describe: "this node's name in the cluster file" },
  single: { type: "boolean", describe: "create a single-node cluster; no file is required" },
  listen: { type: "string", describe: "with --single: the node's IP:PORT [127.0.0.1:7400]" },
  "data-dir": { type: "string", describe: "the directory to create; or KVD_SERVER_DATA_DIR" },
  config: {
    alias: "c",
    type: "string",
    describe: "read the directory and, with --single, the listen address from this configuration file",
  },
};

/** A node to be created. */
export interface NewNode {
  readonly directory: string;
  readonly name: string;
  readonly identity: InitialIdentity;
  /** Undefined for an unencrypted node. */
  readonly keys: NodeKeys | undefined;
  /** As in `NodePlan`. */
  readonly tls?: string | undefined;
  readonly inherited?: NodePlan["inherited"] | undefined;
}

/** The node that NODE_OPTIONS describe, with a fresh incarnation. */
export async function newNodeOf(run: Run, check?: FileCheck): Promise<NewNode> {
  if (run.args.has("node-file")) {
    const planned = await plannedNodeOf(run, run.args.text("node-file"), check);
    return nodeOf(planned, (await locationOf(run)).directory);
  }
  const { args } = run;
  if (args.has("node-key")) throw usageError("--node-key requires a node file");
  const crypto = new SystemCrypto();
  const random = new SystemRandom();
  const { directory, listen } = await locationOf(run);
  const isSingle = args.flag("single");
  if (isSingle && (args.optionalText("cluster") ?? args.optionalText("node")) !== undefined) {
    throw usageError("--single cannot be used with --cluster or --node");
  }
  if (!isSingle && (args.optionalText("cluster") === undefined || args.optionalText("node") === undefined)) {
    throw usageError(
      "specify the file that kvadm cluster new --out wrote for this node; or --cluster FILE and --node NAME, or --single for a single-node cluster",
    );
  }
  const plan = isSingle
    ? planSingle(listen, random.bytes(32), crypto)
    : await readPlan(args.text("cluster"), crypto, check);
  const name = isSingle ? "n1" : args.text("node");
  const member = plan.genesis.members.find((candidate) => candidate.name === name);
  if (member === undefined) {
    const names = plan.genesis.members.map((candidate) => candidate.name).join(", ");
    throw usageError(`--node: the cluster has no member '${name}'; the members are ${names}`);
  }
  const { clusterId, genesis } = plan;
  const identity = {
    clusterId,
    genesis,
    node: member.id,
    incarnation: newIncarnation("init", Date.now(), random),
  };
  return { directory, name, identity, keys: undefined };
}

/** The node that a plan describes, with a fresh incarnation. */
export function nodeOf(plan: NodePlan, directory: string): NewNode {
  const { keys, tls, inherited, ...identity } = plan;
  const incarnation = newIncarnation("init", Date.now(), new SystemRandom());
  return {
    directory,
    name: plannedMember(plan).name,
    identity: { ...identity, incarnation },
    keys,
    tls,
    inherited,
  };
}

const PLAN: InputKind = {
  name: "the file of a node or a cluster",
  // It may hold the members' CAs and their revocation list.
  bytesMax: 8 * HAND_WRITTEN_BYTES_MAX,
  advice: "create it with kvadm cluster new",
};

/** Reads a node file and adds the key pair from `--node-key`. */
export async function plannedNodeOf(run: Run, path: string, check?: FileCheck): Promise<NodePlan> {
  const { args } = run;
  const needless = ["cluster", "node", "single", "listen"].find((option) => args.has(option));
  if (needless !== undefined)
    throw usageError(`a node file cannot be used with --${needless}: the file already defines the node`);
  const { text, isPublic } =
    path === "-"
      ? { text: await readTextOrInput(run.terminal, path, PLAN), isPublic: false }
      : nodeFileText(path);
  await check?.(path, text);
  const plan = parsed(path, text, (content) => parseNodeFile(content, new SystemCrypto()));
  if (plan.keys !== undefined && isPublic) throw publicSecret(path);
  return withOwnPair(plan, args.optionalText("node-key"));
}

/** The plan in a file that an earlier command may have written. Undefined if it is missing or incomplete. */
export function earlierPlanIn(path: string): NodePlan | undefined {
  try {
    return isRegularFile(path) ? parseNodeFile(readSavedText(path).text, new SystemCrypto()) : undefined;
  } catch {
    return undefined;
  }
}

function nodeFileText(path: string): SavedText {
  try {
    return readSavedText(path);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const message = `${why}; kvadm cluster new --out and kvadm member add write such files`;
    throw localError("file", message, error);
  }
}

function withOwnPair(plan: NodePlan, path: string | undefined): NodePlan {
  const { keys } = plan;
  const { name, key } = plannedMember(plan);
  if (path === undefined) {
    if (keys?.pairs.length !== 0) return plan;
    throw usageError(`${name} generated its own key pair: pass the private key with --node-key FILE`);
  }
  if (keys === undefined || keys.pairs.length > 0) throw usageError("--node-key: the file already has a key");
  const privateKey = keyOf(readPrivateFile(path).trim());
  if (privateKey === undefined) throw usageError(`--node-key: '${path}' was not written by kvd key new`);
  const pair = new SystemCrypto().keyPair(privateKey);
  if (key === undefined || !equalBytes(pair.publicKey, key))
    throw usageError(`--node-key: '${path}' does not match the public key of ${name} in the cluster`);
  return { ...plan, keys: { ...keys, pairs: [pair] } };
}

interface NodeLocation {
  readonly directory: string;
  /** IP:PORT */
  readonly listen: string;
}

/** Flags override the environment, which overrides the configuration file. */
export async function locationOf(run: Run): Promise<NodeLocation> {
  const { args, terminal } = run;
  const config = args.optionalText("config") === undefined ? undefined : (await configOf(run)).config;
  const variable = terminal.environment["KVD_SERVER_DATA_DIR"];
  const directory =
    args.optionalPath("data-dir") ??
    (variable === undefined ? config?.data_dir : checkedPath(variable, "KVD_SERVER_DATA_DIR"));
  if (directory === undefined) throw usageError("--data-dir is missing: specify the directory to create");
  const configured = config?.listen === undefined ? undefined : formatEndpoint(config.listen);
  return { directory, listen: args.optionalText("listen") ?? configured ?? `127.0.0.1:${DEFAULT_PORT}` };
}

async function readPlan(path: string, crypto: Crypto, check?: FileCheck): Promise<ClusterPlan> {
  const text = await readText(path, PLAN);
  await check?.(path, text);
  return parsed(path, text, (content) => parseClusterFile(content, crypto));
}

function parsed<Plan>(path: string, text: string, parse: (text: string) => Plan): Plan {
  try {
    return parse(text);
  } catch (error) {
    throw usageError(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function planSingle(text: string, seed: Uint8Array, crypto: Crypto): ClusterPlan {
  const address = listenAddress(text) ?? parseEndpoint(text);
  if (address === undefined) throw usageError(`--listen: '${text}' is not IP:PORT`);
  return planCluster([{ name: "n1", ...address }], seed, crypto);
}
