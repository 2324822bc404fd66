import type { Cluster } from "./cluster.ts";

/** Another replicated store, run as three servers with default settings. */
export interface Peer {
  readonly name: string;
  /** The Debian packages of its server and of its client library. */
  readonly packages: string;
  isInstalled(): boolean;
  /** Compiles its load generator, and returns the server's version. */
  prepare(): Promise<string>;
  start(): Promise<Cluster>;
}
