import { join } from "node:path";
import { KVADM } from "../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../src/cli/kvcli.ts";
import { KVD } from "../../../src/cli/kvd.ts";
import type { Program } from "../../../src/cli/shared/program/program.ts";
import type { Client } from "../../../src/client/client.ts";
import { openClient } from "../../../src/client/open.ts";
import type { ClientOptions } from "../../../src/client/options.ts";
import { assert } from "../../../src/core/base/assert.ts";
import { formatEndpoint } from "../../../src/core/base/text/endpoint-text.ts";
import {
  DevCluster,
  type DevOptions,
  type NewCluster,
  numberedNames,
} from "../../../src/tools/dev/cluster.ts";
import { readState, writeState } from "../../../src/tools/dev/state-file.ts";
import { runProgram } from "../processes/programs.ts";
import { runWith } from "../processes/run-at.ts";
import { type Scope, tempDirectory } from "../scope.ts";
import { PATIENT } from "./with-cluster.ts";

/** By default: three unencrypted nodes without HTTP, in a temporary directory. */
export interface ClusterOptions extends DevOptions, Pick<NewCluster, "advertised"> {
  /** HTTP costs a gateway process for each node. */
  readonly hasHttp?: boolean;
}

/** While `isRelayed`, new clusters have HTTP, and their clients and commands connect through it (`e2e/over-http.ts`). */
export const transport = { isRelayed: false };

/** Real nodes. Its commands run in this process, and like its clients they act as the admin. */
export class TestCluster extends DevCluster {
  readonly #scope: Scope;

  constructor(scope: Scope, dir: string, startArguments?: readonly string[]) {
    super(dir, readState(dir) ?? [], startArguments);
    this.#scope = scope;
  }

  readonly kvadm = (...argv: string[]) => this.#run(KVADM, argv);
  readonly kvcli = (...argv: string[]) => this.#run(KVCLI, argv);
  /** Splits the line at spaces. `@` stands for the cluster's directory. */
  readonly kvadmLine = (line: string) => this.kvadm(...this.#wordsOf(line));
  /** Like `kvadmLine`, but in a process of its own. */
  readonly kvadmProcess = (line: string, script?: string) =>
    runProgram("kvadm", this.#wordsOf(line), { environment: this.#environment(), timeoutMs: 90_000, script });

  /** Opens a client, which is closed before the nodes stop. */
  async client(options: Partial<ClientOptions> = {}): Promise<Client> {
    const client = await openClient({ ...this.access, ...PATIENT, ...options });
    this.#scope.teardown(() => client.close());
    return client;
  }

  override get access(): DevCluster["access"] {
    if (!transport.isRelayed) return super.access;
    return { ...super.access, endpoints: this.urls().map((host) => ({ host, port: 0 })) };
  }

  override urls(): readonly string[] {
    assert(!super.urls().includes("http://off"), "the cluster was started with hasHttp");
    return super.urls();
  }

  #run(program: Program, argv: readonly string[]) {
    return runWith(program, argv, this.#environment());
  }

  #environment(): Record<string, string> {
    const key = this.keyFile === undefined ? {} : { KVD_KEY_FILE: this.keyFile };
    return { KVD_ENDPOINTS: this.access.endpoints.map(formatEndpoint).join(), KVD_TIMEOUT: "60s", ...key };
  }

  #wordsOf(line: string): readonly string[] {
    return line.split(" ").map((word) => word.replace("@", this.dir));
  }
}

/** A cluster that serves. It stops when the scope ends, even if its start fails. */
export async function startCluster(scope: Scope, options: ClusterOptions = {}): Promise<TestCluster> {
  const { dir } = await createCluster(scope, options);
  await DevCluster.up({ ...options, dir });
  return new TestCluster(scope, dir, options.startArguments);
}

/** Like `startCluster`, but the test starts the nodes. */
export async function createCluster(scope: Scope, options: ClusterOptions = {}): Promise<TestCluster> {
  const { dir = join(tempDirectory(scope), "nodes"), nodes = 3, hasHttp = false } = options;
  if (!DevCluster.exists(dir)) await DevCluster.create({ ...options, dir, names: numberedNames(nodes), run });
  if (!(hasHttp || transport.isRelayed))
    writeState(dir, readState(dir)?.map((entry) => ({ ...entry, http: "off" })) ?? []);
  // The directory also lists the nodes that a command or another object has started.
  scope.teardown(() => DevCluster.open({ dir }).down());
  return new TestCluster(scope, dir, options.startArguments);
}

async function run(program: "kvd" | "kvadm", argv: readonly string[]): Promise<void> {
  const { status, stderr } = await runWith(program === "kvd" ? KVD : KVADM, argv);
  if (status !== 0) throw new Error(stderr);
}
