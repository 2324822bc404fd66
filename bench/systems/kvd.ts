import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Client } from "../../src/client/open.ts";
import type { Address } from "../../src/core/base/seams.ts";
import { parseEndpoint } from "../../src/core/base/text/endpoint-text.ts";
import { CERTIFICATE_FILE } from "../../src/node/storage/format/schema.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { endpointsAt, hostOf } from "../../test/framework/machines/network.ts";
import { CLIENT_LIBRARY, moduleOf } from "../../test/framework/processes/checkout.ts";
import { type CommandLine, scratchDirectory } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { Cluster, type System } from "./cluster.ts";

/**
 * The generator shares the processors with the servers, so it trades memory for time, as those of the peers do. V8 counts
 * received bytes against the limit of its small heap, and would mark all of it sixteen times a second for large values.
 */
const GENERATOR_HEAP = "--initial-old-space-size=256";

export interface KvdOptions {
  readonly name?: string;
  /** The built checkout that provides the servers and the client library. */
  readonly checkout?: string;
  readonly nodes?: number;
  /** True by default. A checkout that has no encryption runs plain. */
  readonly isEncrypted?: boolean;
  /** Node's options, for the servers and the generator. */
  readonly nodeFlags?: readonly string[];
  /** Further options of Node, for the servers only. */
  readonly serverFlags?: readonly string[];
  /** Further flags of `kvd start`. */
  readonly settings?: readonly string[];
  /** HTTP listens at this port of each server's own host, where clients reach it. Only inside a network. */
  readonly httpPort?: number;
  /** A script to run instead of bin/kvd. */
  readonly program?: string;
}

/** The paths of PEM files. All but the authority's also hold the private key. */
export interface Certificates {
  readonly authority: string;
  readonly admin: string;
  readonly servers: readonly string[];
}

export interface Kvd extends System {
  readonly addresses: readonly Address[];
  /** Undefined for a plain cluster. */
  readonly keyFile: string | undefined;
  readonly certificates: Certificates | undefined;
  /** For requests beside the load. */
  readonly client: Client;
}

/** Starts real nodes with default settings. They are children of this process, like the peers' servers. */
export async function startKvd(options: KvdOptions = {}): Promise<Cluster<Kvd>> {
  return Cluster.start(await prepareKvd(options));
}

/** Makes the nodes' directories, and starts nothing. */
export async function prepareKvd(options: KvdOptions): Promise<Kvd> {
  const { name = "kvd", checkout = REPOSITORY, nodes = 3, isEncrypted = true, nodeFlags = [] } = options;
  const dev = await moduleOf<typeof import("../../src/tools/dev/cluster.ts")>(
    checkout,
    "tools/dev/cluster.js",
  );
  const { openClient } = await moduleOf<typeof import("../../src/client/open.ts")>(
    checkout,
    "client/open.js",
  );
  const directory = scratchDirectory();
  const names = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
  const endpoints = endpointsAt(await freePorts(nodes));
  const made = await dev.DevCluster.create({ dir: directory, names, advertised: endpoints, isEncrypted });
  const addresses = endpoints.map((endpoint) => parseEndpoint(endpoint) as Address);
  const { keyFile, certificateFiles } = made;
  const access = { endpoints: addresses, ...(keyFile !== undefined && { keyFile }) };
  const client = await openClient(access);
  const node = (...args: string[]): CommandLine => [process.execPath, ...nodeFlags, ...args];
  return {
    name,
    directory,
    addresses,
    keyFile,
    certificates: certificateFiles && {
      ...certificateFiles,
      servers: made.list().map(({ dir }) => join(dir, CERTIFICATE_FILE)),
    },
    client,
    endpoints,
    servers: made
      .list()
      .map(({ dir, url }, server) =>
        node(
          ...(options.serverFlags ?? []),
          options.program ?? join(checkout, "bin/kvd"),
          ...[
            "start",
            "--data-dir",
            dir,
            "--listen",
            endpoints[server] as string,
            "--http-listen",
            options.httpPort === undefined ? new URL(url).host : `${hostOf(server)}:${options.httpPort}`,
          ],
          ...["--security", keyFile === undefined ? "plain" : "encrypted"],
          ...(options.settings ?? []),
        ),
      ),
    generator: node(
      GENERATOR_HEAP,
      join(import.meta.dirname, "../load/kvd-generator.js"),
      pathToFileURL(join(checkout, CLIENT_LIBRARY)).href,
      JSON.stringify(access),
    ),
    isLeader: async (server) => {
      const status = await client.status(addresses[server] as Address, { timeoutMs: 1000 });
      if (status.leader === undefined) throw new Error(`${status.name} knows no leader`);
      return status.role === "leader" && status.serving;
    },
    hasDeferredWork: async () => {
      const statuses = await Promise.all(addresses.map((address) => client.status(address)));
      return statuses.some(({ applied, stateDurable }) => stateDurable < applied);
    },
    close: () => client.close(),
  };
}
