import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { Client } from "../../src/client/client.ts";
import { failure, hasCode, KvdError } from "../../src/core/base/errors.ts";
import { RESERVATION_KEY } from "../../src/core/kv/stop-reservation.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const dir = tempDirectory(t);
const startArguments: string[] = [];
const cluster = await startCluster(t, {
  dir,
  isEncrypted: true,
  hasEtcdApi: true,
  startArguments,
  hasHttp: true,
});
const client = await cluster.client({ timeoutMs: 60_000 });
t.setTimeout(600_000);
t.beforeEach(() => client.delete(RESERVATION_KEY));

const kvadm = (line: string, keyFile = cluster.keyFile) => cluster.kvadmLine(`${line} --key-file ${keyFile}`);
const reserve = (node: string) => kvadm(`ok-to-stop ${node} --reserve 1h --wait 2m`);
const YES = { status: 0, stdout: /^yes: / };

/** On a busy machine, the command may first give another reason. */
function refusal(line: string, reason: RegExp, keyFile?: string): Promise<boolean> {
  return until(`${line} is refused with ${reason}`, async () => {
    const { status, stdout } = await kvadm(`ok-to-stop ${line}`, keyFile);
    if (status !== 1) throw new Error(`${line} exits with ${status}: ${stdout}`);
    return reason.test(stdout);
  });
}

t.test("without the option nothing is written, and no access to the key is needed", async (t) => {
  const keyFile = join(dir, "app.key");
  await kvadm(`key create --id app --prefix app/ --out ${keyFile}`);
  t.match(await kvadm("ok-to-stop n1 --wait 2m"), YES);
  t.match(await kvadm("ok-to-stop n2 --wait 2m", keyFile), YES);
  t.match(await kvadm("ok-to-stop n2 --reserve 1h", keyFile), { status: 5 });
  t.match(await kvadm("ok-to-stop n2 --reserve soon"), { status: 2 });
  t.same([(await client.count()).count, (await client.leases()).leases], [0, []]);
});

t.test("a member is not removed while the cluster needs it for another one's stop", async (t) => {
  t.match(await reserve("n1"), YES);
  t.match(await kvadm("member remove n2 --dry-run"), { status: 8, stderr: /n1 is reserved/ });
  t.match(await kvadm("member remove n1 --dry-run"), { status: 0 });
  await client.revokeLease((await client.get(RESERVATION_KEY)).record?.leaseId ?? 0);
  t.match(await kvadm("member remove n2 --dry-run"), { status: 0 });
});

t.test("one of several simultaneous callers wins, also for the same node", async (t) => {
  const winners = await until("a caller wins", async () => {
    const asked = ["n1", "n1", "n2", "n2"].map((node) => kvadm(`ok-to-stop ${node} --reserve 1h`));
    return (await Promise.all(asked)).filter(({ status }) => status === 0).length || undefined;
  });
  t.equal(winners, 1);
  t.equal((await client.leases()).leases.length, 1, "the others leave no lease");
});

t.test("a reservation lasts until its node has restarted and is ready", async (t) => {
  t.match(await reserve("n1"), YES);
  await until("the leader changes", async () => (await kvadm("failover")).status === 0);
  for (const line of ["n2 --reserve 1h", "n1 --reserve 1h", "n2"])
    await refusal(line, /n1 is reserved for another \d+m.*has not restarted yet/);
  t.match(await kvadm("ok-to-stop n1 --wait 2m"), YES, "the holder can check again");

  await cluster.stop("n1");
  await refusal("n1 --reserve 1h", /is not back yet/);
  const path = join(dir, "n1", "tls.pem");
  const pem = readFileSync(path);
  writeFileSync(path, "");
  cluster.start("n1");
  await refusal("n2 --reserve 1h", /n1 is reserved .* is not ready/);
  t.match(await reserve("n1"), YES, "a broken node can be restarted again");
  writeFileSync(path, pem);
  await cluster.restart("n1");
  t.match(await reserve("n2"), YES);
});

t.test("neither a removed member nor a dead job holds up the others", async (t) => {
  await client.put(RESERVATION_KEY, "n4=down");
  t.match(await kvadm("ok-to-stop n1 --reserve 1s --wait 2m"), YES);
  t.match(await reserve("n2"), YES);
});

t.test("a reservation write with an unknown outcome is undone, and the stop is refused", async (t) => {
  const { put } = Client.prototype;
  t.capture(Client.prototype, "put", async (...args: Parameters<Client["put"]>) => {
    await put.apply(client, args);
    throw new KvdError(failure("timeout", "unknown", "the reply was lost"));
  });
  await refusal("n1 --reserve 1h", /the reply was lost/);
  t.equal(await client.getText(RESERVATION_KEY), undefined);
});

t.test("with the quota used up, admins still take turns, and other users are told what to do", async (t) => {
  const keyFile = join(dir, "job.key");
  await kvadm(`key create --id job --out ${keyFile}`);
  // The data alone exceeds the quota, so no cleanup can bring writes back.
  for (let count = 0; count < 20; count++) await client.put(`big/${count}`, randomBytes(1_000_000));
  startArguments.push("--disk-quota", "16MiB");
  for (const { id } of cluster.list()) await cluster.restart(id);
  await until("the quota is used up", () =>
    client.put("small", "", { timeoutMs: 500 }).then(
      () => false,
      (error) => hasCode(error, "no_space"),
    ),
  );
  await refusal("n1 --reserve 1h --timeout 2s -o json", /omit --reserve.*"writes_refused":true/, keyFile);
  t.match(await reserve("n1"), YES);
  await refusal("n2 --reserve 1h", /n1 is reserved/);
});
