import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { openClient } from "../../../src/client/open.ts";
import {
  CLUSTER_0_2,
  CLUSTER_VERSIONS,
  type ClusterVersion,
  releaseOf,
} from "../../../src/core/base/cluster-version.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { compareNames } from "../../../src/tools/monitor/poll.ts";
import { moduleOf } from "../../framework/processes/checkout.ts";
import { runProgram } from "../../framework/processes/programs.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { until } from "../../framework/until.ts";
import { clusterOf } from "./copies.ts";

type Release = "old" | "new";

const PROGRAM_MS_MAX = 180_000;

/** A real, encrypted cluster of three, whose nodes run this build or an earlier one. A step that goes wrong throws. */
export class TwoReleases {
  readonly oldVersion: ClusterVersion;
  readonly #checkouts: Readonly<Record<Release, string>>;
  readonly #dir: string;

  private constructor(old: string, dir: string) {
    const release: string = JSON.parse(readFileSync(join(old, "package.json"), "utf8")).version;
    this.oldVersion =
      CLUSTER_VERSIONS.findLast((version) => compareNames(releaseOf(version), release) <= 0) ?? CLUSTER_0_2;
    this.#checkouts = { old, new: REPOSITORY };
    this.#dir = dir;
  }

  /** Bootstraps the cluster with the build in `madeBy`, and rolls it to the one in `old`. */
  static async up(old: string, dir: string, madeBy = old): Promise<TwoReleases> {
    const dev = await moduleOf<typeof import("../../../src/tools/dev/cluster.ts")>(
      madeBy,
      "tools/dev/cluster.js",
    );
    await dev.DevCluster.up({ dir, nodes: 3, isEncrypted: true });
    const nodes = new TwoReleases(old, dir);
    if (madeBy !== old) for (const { id } of nodes.cluster.list()) await nodes.restart(id, "old");
    return nodes;
  }

  /** Opened anew each time, since the cluster's file says which process runs which node. */
  get cluster(): DevCluster {
    return DevCluster.open({ dir: this.#dir });
  }

  async restart(name: string, release: Release, how: "stop" | "kill" = "stop"): Promise<void> {
    await this.cluster[how](name);
    await this.#start(name, release);
  }

  /** The node returns when the others no longer have the log that it needs. */
  async restartFarBehind(name: string, release: Release): Promise<void> {
    const { cluster } = this;
    await cluster.stop(name);
    const { log } = JSON.parse(await this.#kvadm("new", "inspect", join(this.#dir, name), "-o", "json"));
    const others = cluster.addresses().filter((_, at) => cluster.list()[at]?.id !== name);
    const client = await openClient({ ...cluster.access, timeoutMs: PROGRAM_MS_MAX });
    try {
      for (const address of others)
        await until("the log is truncated", async () => {
          await client.operator.shortenLog(address, 0);
          return (await client.status(address)).firstKept > log.end;
        });
    } finally {
      client.close();
    }
    await this.#start(name, release);
  }

  async lead(name: string): Promise<void> {
    await this.#kvadm("old", "failover", "--to", name);
  }

  /** One release saves a snapshot and adds to the backup. The other one verifies both, and makes a node of each. */
  async backUp(writer: Release, reader: Release): Promise<void> {
    const [backup, saved, latest, node] = ["backup", "saved.snap", "latest.snap", "restored"].map((name) =>
      join(this.#dir, name),
    ) as [string, string, string, string];
    await this.#kvadm(writer, "snapshot", "save", saved, "--force");
    for (let round = 0; round < 2; round++) await this.#kvadm(writer, "backup", "run", "--to", backup);
    await this.#kvadm(reader, "backup", "verify", backup);
    await this.#kvadm(reader, "backup", "restore", backup, "--out", latest, "--force");
    for (const file of [saved, latest]) {
      await this.#kvadm("old", "snapshot", "restore", file, "--single", "--data-dir", node);
      rmSync(node, { recursive: true });
    }
  }

  /** The old release compares the replicas of every group, and each release's kvcli reads what the other's writes. */
  async check(): Promise<void> {
    await this.#kvadm("old", "check");
    for (const [writer, reader] of [
      ["old", "new"],
      ["new", "old"],
    ] as const) {
      const value = randomUUID();
      await this.#run("kvcli", writer, ["set", "kvcli", value]);
      assert.equal((await this.#run("kvcli", reader, ["get", "kvcli"])).trimEnd(), value);
    }
  }

  async finish(): Promise<void> {
    await this.#kvadm("new", "upgrade", "finish", "--yes");
  }

  /** The old release must refuse the node's directory, and leave it fit for the new one. */
  async expectRefusal(name: string): Promise<void> {
    await this.cluster.stop(name);
    const { status, stderr } = await runProgram(
      "kvd",
      ["start", "--data-dir", join(this.#dir, name), "--security", "auto"],
      {
        checkout: this.#checkouts.old,
      },
    );
    assert.equal(status, 8, stderr);
    assert.match(stderr, /has data format \d+, .*run the version that wrote it/);
    await this.#start(name, "new");
  }

  async #start(name: string, release: Release): Promise<void> {
    const cluster = await clusterOf(this.#checkouts[release], this.#dir);
    cluster.start(name);
    await cluster.waitForAnswer(name);
    await until(`${name} is ready`, () =>
      this.#kvadm("new", "is-ready", name).then(
        () => true,
        () => false,
      ),
    );
  }

  #kvadm(release: Release, ...args: string[]): Promise<string> {
    return this.#run("kvadm", release, args);
  }

  async #run(program: "kvadm" | "kvcli", release: Release, args: string[]): Promise<string> {
    const { cluster } = this;
    const environment = {
      KVD_ENDPOINTS: cluster.endpoints().join(),
      KVD_KEY_FILE: cluster.keyFile ?? "",
      KVD_TIMEOUT: "60s",
    };
    const checkout = this.#checkouts[release];
    const { status, stdout, stderr } = await runProgram(program, args, {
      checkout,
      environment,
      timeoutMs: PROGRAM_MS_MAX,
    });
    assert.equal(
      status,
      0,
      `the ${release} ${program} ${args.join(" ")} ended with ${status}: ${stdout}${stderr}`,
    );
    return stdout;
  }
}
