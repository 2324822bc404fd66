import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import t, { type Test } from "tap";
import { repeatDuring, Uploads } from "../../../../../src/cli/kvadm/commands/backup/backup-uploads.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { KVCLI } from "../../../../../src/cli/kvcli.ts";
import { openClient } from "../../../../../src/client/open.ts";
import { SystemClock } from "../../../../../src/system/io/system-clock.ts";
import { SYSTEM_BACKUP_DISK } from "../../../../../src/tools/backup/disk.ts";
import { BackupDirectory } from "../../../../../src/tools/backup/format/backup-directory.ts";
import { GenerationTaken } from "../../../../../src/tools/backup/remote/generation-upload.ts";
import { Rclone } from "../../../../../src/tools/backup/remote/rclone.ts";
import { BackupWriter } from "../../../../../src/tools/backup/run/backup-writer.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { runWith } from "../../../../framework/processes/run-at.ts";
import { REPOSITORY } from "../../../../framework/repository.ts";
import { tempDirectory } from "../../../../framework/scope.ts";
import { QUIET_JOB } from "../../../../framework/storage/trial-disk.ts";
import { until } from "../../../../framework/until.ts";

const WITH_RCLONE = {
  skip: spawnSync("rclone", ["version"]).status !== 0 && "rclone is needed (Debian: rclone)",
  timeout: 300_000,
};
const BY_DEFAULT = { KVD_BACKUP_UPLOAD_UNENCRYPTED: "" };
const root = tempDirectory(t);
const cluster = await startCluster(t, { nodes: 1 });
const ENVIRONMENT = {
  PATH: process.env["PATH"],
  KVD_ENDPOINTS: cluster.endpoints().join(),
  KVD_TIMEOUT: "60s",
  KVD_BACKUP_UPLOAD_UNENCRYPTED: "true",
};

/** `@` stands for the test's directory. */
const wordsOf = (line: string): string[] => line.split(" ").map((word) => word.replace("@", root));

async function run(line: string, environment = {}) {
  const [program, ...words] = wordsOf(line);
  return runWith(program === "kvcli" ? KVCLI : KVADM, words, { ...ENVIRONMENT, ...environment });
}

function follow(t: Test, options: string, environment = {}) {
  const child = spawn(join(REPOSITORY, "bin/kvadm"), wordsOf(`backup run --follow ${options}`), {
    env: { ...ENVIRONMENT, ...environment },
    stdio: "ignore",
  });
  t.teardown(() => void child.kill("SIGKILL"));
  return child;
}

/** The address of a bucket whose requests go to `listener`. */
async function bucketAt(t: Test, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.teardown(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return `:s3,provider=Other,endpoint='${endpoint}',access_key_id=hidden1,secret_access_key=hidden2:bucket`;
}

t.test("without rclone the local backup is saved, and the remote is reported as late", async (t) => {
  t.match(await run("kvadm backup run --to @/bare --name bare", { PATH: root, KVD_BACKUP_REMOTE: "s3:b" }), {
    status: 9,
    stdout: /the backup is current/,
    stderr: /rclone is not installed/,
  });
  t.match(await run("kvadm backup status"), {
    status: 7,
    stdout: /remote:s3:b@bare +- +never uploaded +late/,
  });
  t.match((await run("kvadm doctor")).stdout, /remote:s3:b@bare has never been uploaded/);
  t.match((await run("kvadm status -o json")).stdout, /"backup_until_ms": ?\d{13}/);
  t.match(await run("kvadm backup run --to @/bare --remote /mnt"), { status: 2, stderr: /NAME:PATH/ });
});

t.test("an unencrypted backup is saved, but uploaded only on request", WITH_RCLONE, async (t) => {
  const options = "--to @/clear --name clear --remote :local:@/exposed";
  t.match(await run(`kvadm backup run ${options}`, BY_DEFAULT), {
    status: 8,
    stdout: /the backup is current/,
    stderr: /nothing is uploaded.*--encrypt-to, or .*KVD_BACKUP_UPLOAD_UNENCRYPTED=true/,
  });
  t.match(await run("kvadm backup status"), { status: 7, stdout: /exposed@clear .* unencrypted/ });
  t.match((await run("kvadm status")).stdout, /exposed@clear is not uploaded.*--encrypt-to/s);

  const child = follow(t, `--every 100ms ${options}`, BY_DEFAULT);
  const saved = () => new BackupDirectory(join(root, "clear")).series[0]?.last?.folder_changes ?? 0;
  for (const count of [1, 2]) {
    await run(`kvcli put clear ${count}`);
    await until("a continuous backup saves the change", async () => saved() >= count || undefined);
  }
  child.kill();
  await once(child, "exit");
  t.notOk(fs.existsSync(join(root, "exposed")));

  t.match(await run(`kvadm backup run ${options} --upload-unencrypted`, BY_DEFAULT), {
    status: 0,
    stdout: /the remote copy is current/,
  });
  t.notMatch((await run("kvadm status")).stdout, /is not uploaded/);
});

t.test("a remote in place of a local path is refused", async (t) => {
  const before = process.cwd();
  t.teardown(() => process.chdir(before));
  process.chdir(root);
  for (const command of ["backup run --to", "snapshot save", "backup restore bare --out", "recover n1 --out"])
    for (const to of ["s3:bucket", "s3:bucket/kvd", ":s3,secret_access_key=hidden:bucket"])
      t.match(await run(`kvadm ${command} ${to}`), { status: 2, stderr: /must be a local path.*--remote/ });
  t.notOk(fs.existsSync("s3:bucket"));
  t.match(await run("kvadm snapshot save kvd-2026-03-01T14:05:00.snap"), { status: 0 });
  fs.mkdirSync("env=prod,keys=all");
  for (const command of ["run --to", "ls"])
    t.match(await run(`kvadm backup ${command} env=prod,keys=all`), { status: 0, stderr: /^$/ });
  t.match(await run("kvadm backup run --to ./s3:bucket"), { status: 0, stderr: /^$/ });
});

t.test(
  "every command reads an encrypted remote, also after the directory was rolled back",
  WITH_RCLONE,
  async (t) => {
    const identity = await generateX25519Identity();
    fs.writeFileSync(join(root, "key"), identity);
    const backUp = `kvadm backup run --to @/a --name a --remote :local:@/far --encrypt-to ${await identityToRecipient(identity)}`;
    await run("kvadm backup run --to @/a --name a");
    t.match(await run(backUp, BY_DEFAULT), { status: 0, stdout: /the remote copy is current/ });
    t.match(fs.readdirSync(join(root, "far")), [/^000002/], "the unencrypted generation is not uploaded");
    fs.cpSync(join(root, "a"), join(root, "old"), { recursive: true });
    t.match(await run(backUp), { status: 0, stderr: /^$/ });
    fs.rmSync(join(root, "a"), { recursive: true });
    fs.renameSync(join(root, "old"), join(root, "a"));
    await run("kvcli put k latest");
    t.match(await run(backUp), { status: 0, stdout: /because the remote has other files/ });
    t.match((await run("kvadm backup status")).stdout, /far@a .* ok/);
    t.match(await run("kvadm backup ls :local:@/far"), { status: 0, stdout: /000002.*000003/s });
    for (const command of ["verify", "changes", "restore --out @/a.snap"])
      t.match(await run(`kvadm backup ${command} :local:@/far --identity @/key`), { status: 0 }, command);
    await run("kvcli del k");
    await run("kvcli restore k --from :local:@/far --identity @/key --yes");
    t.match((await run("kvcli get k")).stdout, /latest/);
    t.match(await run("kvadm backup ls :local:@/none"), { status: 7, stderr: /has no backup/ });
  },
);

t.test("wrong credentials are explained and not shown", WITH_RCLONE, async (t) => {
  const bucket = await bucketAt(t, (_, response) =>
    response.writeHead(403).end("<Error><Code>InvalidAccessKeyId</Code><Message>hidden1</Message></Error>"),
  );
  const failed = await run(`kvadm backup run --to @/denied --remote ${bucket}`);
  t.match(failed, { status: 9, stderr: /':s3:bucket'.*check its credentials/ });
  t.notMatch(JSON.stringify([failed, await run("kvadm backup status")]), /hidden/);
});

t.test("a bucket is reachable with AWS_CA_BUNDLE set", WITH_RCLONE, async (t) => {
  const bucket = await bucketAt(t, (_, response) => response.end("<ListBucketResult></ListBucketResult>"));
  const bundle = join(root, "ca.pem");
  fs.writeFileSync(bundle, rootCertificates.join("\n"));
  t.match(await run(`kvadm backup ls ${bucket}`, { AWS_CA_BUNDLE: bundle }), { stderr: /has no backup/ });
});

t.test("a hanging remote holds up neither the next run nor a continuous backup", WITH_RCLONE, async (t) => {
  const waiting: (() => void)[] = [];
  let hangs = true;
  const bucket = await bucketAt(t, (_, response) => {
    const refuse = () => response.writeHead(403).end();
    if (hangs) waiting.push(refuse);
    else refuse();
  });
  const first = run(`kvadm backup run --to @/slow --remote ${bucket}`);
  await until("the upload hangs", async () => waiting[0]);
  await run("kvcli put k 1");
  t.match(await run(`kvadm backup run --to @/slow --remote ${bucket}`), {
    stdout: /1 change saved/,
    stderr: /still uploading/,
  });
  follow(t, `--every 100ms --to @/steady --remote ${bucket}`);
  await until("the second upload hangs", async () => waiting[1]);
  await run("kvcli put k 2");
  await until(
    "the change is saved",
    async () => new BackupDirectory(join(root, "steady")).series[0]?.last?.folder_changes || undefined,
  );
  hangs = false;
  for (const refuse of waiting) refuse();
  t.equal((await first).status, 9);
});

t.test(
  "a continuous backup retries its upload, and uploads the last changes when it stops",
  WITH_RCLONE,
  async (t) => {
    fs.writeFileSync(join(root, "late"), "");
    const child = follow(t, "--every 1h --to @/f --name f --remote :local:@/late/kvd");
    const shows = (row: RegExp) =>
      until(`${row}`, async () => row.exec((await run("kvadm backup status")).stdout) ?? undefined);
    await shows(/kvd@f .*never/);
    fs.rmSync(join(root, "late"));
    await shows(/kvd@f .* ok/);
    await run("kvcli put last 1");
    child.kill();
    await once(child, "exit");
    t.match((await run("kvadm backup changes :local:@/late/kvd --prefix last")).stdout, /1 +put/);
  },
);

t.test(
  "a remote that is the directory itself does not cause endless full backups",
  WITH_RCLONE,
  async (t) => {
    const path = join(root, "same");
    await run("kvadm backup run --to @/same");
    const client = await openClient(cluster.access);
    t.teardown(() => client.close());
    const writer = await BackupWriter.open(path, SYSTEM_BACKUP_DISK);
    const uploads = new Uploads(
      { client, writer, clock: new SystemClock(), job: QUIET_JOB },
      { remote: new Rclone(`:local:${path}`, ENVIRONMENT, path), owner: "", name: "same", onCurrent() {} },
    );
    t.teardown(() => writer.close());
    for (let claim = 1; claim < 8; claim++)
      t.ok(await uploads.once(QUIET_JOB).catch((error) => error instanceof GenerationTaken));
    await t.rejects(uploads.once(QUIET_JOB), /not the backup directory itself/);
  },
);

t.test("an action repeats until the upload ends", async (t) => {
  const uploads = new EventTarget();
  let count = 0;
  await repeatDuring(
    once(uploads, "end").then(() => undefined),
    1,
    async () => ++count === 3 && uploads.dispatchEvent(new Event("end")),
  );
  t.equal(count, 3);
});

t.test("a stalled rclone is stopped and retried", async (t) => {
  const bin = fs.mkdtempSync(join(root, "bin"));
  const script = '#!/bin/sh\n[ -e "$0.ran" ] && echo "1;a/b" && exit\n: > "$0.ran"; exec /bin/sleep 600';
  fs.writeFileSync(join(bin, "rclone"), script, { mode: 0o755 });
  const remote = new Rclone("far:", { PATH: bin, RCLONE_TIMEOUT: "1s" });
  t.same([...(await remote.list(undefined, QUIET_JOB.signal))], [["a/b", 1]]);
  fs.rmSync(join(bin, "rclone.ran"));
  t.throws(() => remote.downloadSync(["a/b"], bin), /no progress for 2s/);
});

t.test("an upload does not read a version back", WITH_RCLONE, async (t) => {
  const bucket = await bucketAt(t, ({ method, url }, response) => {
    const status = url?.includes("versionId") ? 403 : method === "PUT" ? 200 : 404;
    response.writeHead(status, { "x-amz-version-id": "1" }).end();
  });
  await t.resolves(new Rclone(bucket, ENVIRONMENT).touch("a/b", QUIET_JOB.signal));
});

t.test("many failed lookups do not deadlock rclone", WITH_RCLONE, async (t) => {
  const remote = new Rclone(await bucketAt(t, (_, response) => response.writeHead(403).end()), ENVIRONMENT);
  const paths = Array.from({ length: 30 }, (_, index) => `a/${index}`);
  await t.rejects(remote.remove(paths, QUIET_JOB.signal), /credentials/);
});

t.test(
  "another cluster on the remote is reported, until the advised command is run",
  WITH_RCLONE,
  async (t) => {
    const backUp = (name: string, environment = {}) =>
      run(`kvadm backup run --to @/${name} --name ${name} --remote :local:@/shared`, environment);
    for (const name of ["one", "two"]) t.notMatch((await backUp(name)).stderr, /restore/);
    t.match((await run("kvadm backup ls :local:@/shared")).stdout, /copy .* by one\n.*newest .* by two/);
    const other = await startCluster(t, { nodes: 1 });
    t.match((await backUp("other", { KVD_ENDPOINTS: other.endpoints().join() })).stderr, /another history/);
    const [, generation = "", command = ""] =
      /history \((\S+):.*(rclone move .*)/.exec((await backUp("one")).stderr) ?? [];
    t.match(await run("kvadm backup status"), { status: 7, stdout: /shared@one .* conflict/ });
    t.match((await run("kvadm doctor")).stdout, /shared@one shares its path/);
    spawnSync("sh", ["-c", command.replaceAll("GENERATION", generation)]);
    await backUp("one");
    t.match((await run("kvadm backup status")).stdout, /shared@one .* ok/);
    t.match(
      (await run("kvadm backup restore :local:@/shared --out @/shared.snap")).stdout,
      /s old\n.*if you still have/s,
    );
    const listing = await new Rclone(`:local:${root}/shared`, ENVIRONMENT).list(undefined, QUIET_JOB.signal);
    t.notMatch([...listing.keys()].join(), /aside/, "other directories are not listed");
  },
);
