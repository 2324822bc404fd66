import assert from "node:assert/strict";
import type { Client } from "../../../../src/client/client.ts";
import { present, unreachable } from "../../../../src/core/base/assert.ts";
import { localError, ProgramError } from "../../../../src/core/base/program-error.ts";
import { HOLD_MS } from "../../../../src/core/kv/backup-holds.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { DATA_DIRECTORY } from "../../../../src/lab/world/member-disk.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import type { KeyOrigin } from "../../../../src/node/settings/node-file.ts";
import { initDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import type { InitialIdentity } from "../../../../src/node/storage/format/identity-record.ts";
import { restoredClusterId, restoredState } from "../../../../src/node/storage/state/initial-state.ts";
import { newToken, type Token, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import type { BackupDirectory } from "../../../../src/tools/backup/format/backup-directory.ts";
import { withRemoteBackup } from "../../../../src/tools/backup/remote/remote-backup.ts";
import { contentsOf } from "../../../../src/tools/backup/restore/contents.ts";
import { collectUsers, keyOutcomeOf } from "../../../../src/tools/backup/snapshot/restored-users.ts";
import { credentialsOf, KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { MemoryRemote } from "../../../framework/storage/memory-remote.ts";
import { QUIET_JOB, TrialDisk } from "../../../framework/storage/trial-disk.ts";
import { changeKey, changePrincipal, emptyModel, type Restored, restoredFrom } from "../trial-model.ts";
import { RETENTION, TrialJob } from "./trial-job.ts";
import { CopyOracle } from "./trial-oracle.ts";

const FAULTS = [
  "killed uploads",
  "slow upload",
  "remote outage",
  "cluster outage",
  "lost directory",
  "rolled-back directory",
  "restore",
  "restore of an old point",
  "restore with a revoked key",
] as const;
const CLOCK_FAULTS = ["clock jump", "restore with a wrong clock"] as const;
type Fault = (typeof FAULTS | typeof CLOCK_FAULTS)[number] | "long pause";

/** The revisions of a restored cluster rise with the clock only from 2024 on. */
const START_MS = Date.UTC(2030, 0);
const CLOCK_ERRORS_MS = [40_000, 600_000, 30 * 86_400_000].flatMap((ms) => [ms, -ms]);
const UNREACHABLE = localError("remote", "the connection was cut");
const crypto = new SystemCrypto();

/**
 * Two jobs back up three encrypted nodes to one remote, under faults. A restore without options must have every write up to
 * the time last reported as copied, and no credential that was revoked before then. Even seeds also get wrong clocks.
 */
export class RemoteTrial {
  readonly #random: SeededRandom;
  readonly #count: (event: string) => void;
  readonly #faults: Set<Fault>;
  readonly #cluster: KeyedCluster;
  readonly #bucket = new Map<string, Uint8Array>();
  readonly #oracle = new CopyOracle();
  /** Each job, and the state at which its last local backup began. */
  readonly #jobs = new Map<TrialJob, number>();
  /** The admin that writes and backs up. It is never revoked. */
  readonly #ops = newToken("ops");
  /** The admin of the node files. */
  #admin: Token;
  #client: Client;
  #model = emptyModel();
  #clockErrorMs = 0;
  #hadWrongClock = false;

  constructor(seed: number, count: (event: string) => void) {
    this.#cluster = new KeyedCluster({}, { seed });
    this.#admin = this.#cluster.adminToken;
    this.#client = this.#connect(this.#ops);
    this.#random = new SeededRandom(seed);
    this.#count = count;
    this.#faults = new Set([...FAULTS, ...(seed % 2 === 0 ? CLOCK_FAULTS : [])]);
    // It takes longer than all other faults together.
    if (seed % 5 === 0) this.#faults.add("long pause");
    for (const id of [1, 2]) {
      const job: TrialJob = new TrialJob(id, {
        cluster: this.#cluster,
        bucket: this.#bucket,
        client: () => this.#client,
        onCopied: async (untilMs) => this.#oracle.onCopied(untilMs, this.#jobs.get(job) ?? 0),
      });
      this.#jobs.set(job, 0);
    }
  }

  /** Rejects with an AssertionError. */
  async run(): Promise<void> {
    const cluster = this.#cluster;
    this.#setClocks(0);
    await cluster.ended(
      cluster.admin.createPrincipal("ops", { role: "admin", verifier: verifierOf(this.#ops) }),
    );
    cluster.admin.close();
    for (const token of [this.#admin, this.#ops])
      this.#model.principals[token.id] = verifierOf(token).toHex();
    await this.#write();
    for (const job of this.#jobs.keys()) await this.#backUp(job);
    while (this.#faults.size > 0) {
      const [fault, job] = [this.#random.pick([...this.#faults]), this.#anyJob()];
      this.#faults.delete(fault);
      this.#count(fault);
      await this.#write();
      await this.#cause(fault, job);
      await this.#write();
      await this.#backUp(job);
    }
  }

  async #cause(fault: Fault, job: TrialJob): Promise<void> {
    switch (fault) {
      case "killed uploads":
        return this.#killUploads(job);
      case "slow upload":
        return this.#uploadSlowly(job);
      case "remote outage":
        return this.#cutOffRemote(job);
      case "cluster outage":
        return this.#stopCluster(job);
      case "lost directory":
        return this.#replaceDirectory(job, new Volume());
      case "rolled-back directory": {
        await this.#backUp(job);
        const copy = new Volume(job.volume.root.copy());
        await this.#write();
        await this.#backUp(job);
        return this.#replaceDirectory(job, copy);
      }
      case "long pause":
        // Long enough for the generations of lost directories to expire.
        await this.#backUp(job);
        await this.#cluster.runFor(HOLD_MS);
        return this.#killUploads(job);
      case "clock jump":
        this.#setClocks(this.#random.pick(CLOCK_ERRORS_MS));
        await this.#write();
        await this.#backUp(this.#anyJob());
        return this.#setClocks(0);
      case "restore":
        // The first replacement is lost during its first upload.
        await this.#replaceCluster(await this.#check(), "generated");
        await this.#write();
        await this.#backUp(job, this.#random.below(14));
        return this.#replaceCluster(await this.#check(), "inherited");
      case "restore of an old point":
        return this.#replaceCluster(await this.#restoreOldPoint(), "inherited");
      case "restore with a wrong clock":
        return this.#replaceCluster(await this.#check(), "generated", this.#random.pick(CLOCK_ERRORS_MS));
      case "restore with a revoked key":
        await this.#revokeAdmin();
        await this.#backUp(job);
        return this.#replaceCluster(await this.#check(), "inherited");
      default:
        return unreachable(fault);
    }
  }

  /** Each attempt gets further, through a full backup and the pruning after it. */
  async #killUploads(job: TrialJob): Promise<void> {
    await this.#cluster.runFor(RETENTION.keep.ms);
    for (
      let changes = this.#random.below(6);
      !(await this.#backUp(job, changes));
      changes += this.#random.between(3, 9)
    ) {
      job.kill();
      if (this.#random.isLucky(0.3)) await this.#write();
    }
  }

  /** The other job uploads and prunes in the middle of this one's upload. */
  async #uploadSlowly(job: TrialJob): Promise<void> {
    const other = present(
      [...this.#jobs.keys()].find((one) => one !== job),
      "there are two jobs",
    );
    await this.#save(job);
    let changesLeft = this.#random.below(5);
    await job.upload(async () => {
      if (changesLeft-- !== 0) return;
      await this.#cluster.runFor(RETENTION.keep.ms);
      await this.#write();
      await this.#backUp(other);
    });
    await this.#check();
  }

  /** The outage outlasts the retention, so local generations are pruned before they were uploaded. */
  async #cutOffRemote(job: TrialJob): Promise<void> {
    for (let left = 3; left > 0; left--) {
      await this.#backUp(job, 0);
      await this.#cluster.runFor(RETENTION.keep.ms / 2);
      await this.#write();
    }
  }

  /** All nodes stop during a full backup. */
  async #stopCluster(job: TrialJob): Promise<void> {
    const cluster = this.#cluster;
    await this.#backUp(this.#anyJob());
    await cluster.runFor(RETENTION.fullEveryMs);
    const saving = Promise.allSettled([job.save()]);
    await cluster.runFor(1_000, () => job.entries().some((name) => name.endsWith(".part")));
    for (const index of cluster.endpoints.keys()) cluster.kill(index);
    await cluster.runFor(10_000);
    for (const index of cluster.endpoints.keys()) cluster.start(index);
    const [{ status }] = await cluster.ended(saving);
    if (status === "rejected") job.kill();
  }

  async #replaceDirectory(job: TrialJob, volume: Volume): Promise<void> {
    const before = new Map(this.#bucket);
    job.kill(volume);
    const isEmpty = job.entries().length === 0;
    await this.#write();
    await this.#backUp(job);
    for (const [path, bytes] of before) {
      // A directory that still has its records goes on applying its retention.
      if (isEmpty) assert.ok(this.#bucket.has(path), "an empty directory erases nothing");
      assert.ok((this.#bucket.get(path) ?? bytes) === bytes, "a replaced directory overwrites nothing");
    }
  }

  /** Loses every machine, and does what `kvadm snapshot restore` does on new ones. */
  async #replaceCluster({ open, model }: Restored, origin: KeyOrigin, clockErrorMs = 0): Promise<void> {
    const cluster = this.#cluster;
    this.#client.close();
    for (const job of this.#jobs.keys()) job.kill(new Volume());
    await cluster.runFor(10_000);
    if (origin === "generated") this.#admin = newToken("admin");
    const admin = { id: "admin", verifier: verifierOf(this.#admin), origin };
    let isInstalled = false;
    const volumeOf = async (identity: InitialIdentity): Promise<Volume> => {
      const [snapshot, volume] = [await open(), new Volume()];
      const { state, users } = collectUsers(
        restoredState(snapshot, identity.genesis, crypto),
        snapshot.manifest,
        crypto,
      );
      const clusterId = restoredClusterId(crypto, identity.clusterId, snapshot.manifest);
      await initDataDirectory(DATA_DIRECTORY, { ...identity, clusterId }, crypto, {
        disk: new TrialDisk(volume),
        initialState: state,
      });
      isInstalled = keyOutcomeOf({ ...admin, clusterId: identity.clusterId }, users()) === "installed";
      return volume;
    };
    cluster.found(this.#admin, volumeOf, () => isInstalled);
    this.#setClocks(clockErrorMs);
    [this.#client, this.#model] = [this.#connect(this.#ops), model];
    if (origin === "generated") model.principals["admin"] = admin.verifier.toHex();
    await this.#change(this.#client.delete("nothing"));
    const client = this.#connect(this.#admin);
    const hasAccess = (await cluster.codeOf(client.principals())) === "done";
    client.close();
    assert.equal(
      hasAccess,
      model.principals["admin"] === admin.verifier.toHex(),
      "the admin key works unless it was revoked",
    );
    this.#count(hasAccess ? "admin key accepted" : "admin key refused");
  }

  async #revokeAdmin(): Promise<void> {
    if (this.#model.principals["admin"] === undefined) return;
    delete this.#model.principals["admin"];
    await this.#change(this.#client.revokePrincipal("admin"));
  }

  async #write(): Promise<void> {
    do {
      await this.#change(
        this.#random.pick([changeKey, changeKey, changePrincipal])(this.#client, this.#model, this.#random),
      );
      await this.#cluster.runFor(this.#random.below(300));
    } while (this.#random.isLucky(0.6));
  }

  async #change(request: Promise<unknown>): Promise<void> {
    await this.#cluster.ended(request.then(() => this.#oracle.onChange(this.#model, this.#wallMs())));
  }

  async #save(job: TrialJob): Promise<void> {
    this.#jobs.set(job, this.#oracle.current);
    const saving = job.save();
    if (this.#random.isLucky(0.5)) await this.#write();
    await this.#cluster.ended(saving);
  }

  /** Saves, uploads, and checks the remote. Returns false if the upload needed more than `changesLeft` changes. */
  async #backUp(job: TrialJob, changesLeft = Number.POSITIVE_INFINITY): Promise<boolean> {
    const before = [...this.#bucket.keys()];
    const beforeChange = async (): Promise<void> => {
      if (changesLeft-- <= 0) throw UNREACHABLE;
    };
    try {
      do await this.#save(job);
      while (!(await job.upload(beforeChange)));
    } catch (error) {
      if (error !== UNREACHABLE) throw error;
    }
    const hasPruned = before.some((path) => !this.#bucket.has(path));
    this.#count(`${hasPruned ? "pruning" : "upload"} ${changesLeft < 0 ? "interrupted" : "completed"}`);
    await this.#check();
    return changesLeft >= 0;
  }

  /** Restores from the remote without options, and applies the oracle. */
  #check(): Promise<Restored> {
    return this.#read(async (directory) => {
      const { damages, uncertainties } = contentsOf(directory);
      assert.deepEqual(damages.map(String), [], "the remote is intact at every instant");
      assert.ok(this.#hadWrongClock || uncertainties.length === 0, "an outage is not a wrong clock");
      const restored = await restoredFrom(directory, {}).catch((error: unknown) =>
        this.#choose(directory, error),
      );
      this.#oracle.check(restored.model);
      this.#count("checked");
      return restored;
    });
  }

  /** A wrong clock can hide which of two clusters came last. The refusal must then offer the right one. */
  async #choose(directory: BackupDirectory, error: unknown): Promise<Restored> {
    if (!(error instanceof ProgramError && error.code === "ambiguous_history" && this.#hadWrongClock))
      throw error;
    this.#count("refused as ambiguous");
    const choices = directory.generations.filter(({ name }) => error.message.includes(name));
    assert.ok(
      new Set(choices.map(({ first }) => first?.cluster_id)).size > 1,
      "one cluster is never ambiguous",
    );
    for (const { name } of choices) {
      const restored = await restoredFrom(directory, { generation: name });
      if (this.#oracle.allows(restored.model)) return restored;
    }
    return assert.fail("a refusal lists the newest history");
  }

  #restoreOldPoint(): Promise<Restored> {
    return this.#read((directory) =>
      restoredFrom(directory, { generation: this.#random.pick(directory.generations).name }),
    );
  }

  #read(use: (directory: BackupDirectory) => Promise<Restored>): Promise<Restored> {
    const readOnly = () => assert.fail("a restore changes nothing");
    return withRemoteBackup(new MemoryRemote(this.#bucket, readOnly, readOnly), QUIET_JOB, use);
  }

  #setClocks(errorMs: number): void {
    this.#oracle.onClock(this.#wallMs());
    this.#clockErrorMs = errorMs;
    this.#hadWrongClock ||= errorMs !== 0;
    this.#cluster.setClocks(this.#wallMs());
  }

  #wallMs(): number {
    return START_MS + this.#cluster.nowMs + this.#clockErrorMs;
  }

  #anyJob(): TrialJob {
    return this.#random.pick([...this.#jobs.keys()]);
  }

  #connect(token: Token): Client {
    return this.#cluster.client({ credentials: credentialsOf(token) });
  }
}
