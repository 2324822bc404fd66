import type { Address } from "../../core/base/seams.ts";
import type { NodeView } from "../../front/etcd/server/local-node.ts";
import type { Log } from "../runtime/log.ts";
import type { EtcdConfig } from "../settings/etcd-config.ts";

/** The door's file descriptor of the stream that carries its requests. The messages below have a channel of their own. */
export const STREAM_DESCRIPTOR = 4;

export interface DoorSetup {
  readonly config: EtcdConfig;
  /** The node's UDP address. */
  readonly address: Address;
  /** The door keeps a temporary file there while it sends a snapshot. */
  readonly dataDirectory: string;
  /** False for a plain node. */
  readonly hasKeys: boolean;
}

/** What a node sends to the process of its etcd door. */
export type ToDoor =
  | { readonly kind: "open"; readonly setup: DoorSetup }
  /** Answers `look`. */
  | { readonly kind: "view"; readonly view: NodeView }
  | { readonly kind: "close" };

export type FromDoor =
  | { readonly kind: "listening" }
  | { readonly kind: "failed"; readonly code: "bind" | "tls"; readonly reason: string }
  | { readonly kind: "look"; readonly figures: ReadonlyMap<string, number> }
  | { readonly kind: "log"; readonly line: Parameters<Log> };
