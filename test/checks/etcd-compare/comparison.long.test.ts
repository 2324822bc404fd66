import { once } from "node:events";
import { text } from "node:stream/consumers";
import t from "tap";
import { newEtcd, newKvd } from "../../framework/etcd/new-stores.ts";
import { isInstalled, scratchDirectory, startChild } from "../../framework/processes/processes.ts";
import { Comparison } from "./comparison.ts";

const skip = !["etcd", "etcdctl"].every(isInstalled) && "needs etcd and etcdctl";

/** A command, and what it reads from its standard input. `LEASE` stands for the id that the last grant printed. */
const SCRIPT: readonly (readonly [command: string, input?: string])[] = [
  ["put app/a 1"],
  ["put app/b 2"],
  ["put app/a 3 --prev-kv"],
  ["get app/ --prefix --sort-by=MODIFY --order=DESCEND"],
  ["get app/ --prefix --limit=1 -w fields"],
  ["get app/a --rev=2"],
  ["get app/a --rev=99"],
  ["txn", 'value("app/a") = "3"\n\nput app/c 4\nget app/ --prefix\ndel app/b\n\nget app/a\n\n'],
  ["txn", 'mod("app/a") = "1"\n\nput app/c 5\n\nget app/a\n\n'],
  ["lease grant 9000"],
  ["put app/a --ignore-value --lease=LEASE"],
  ["put app/none 1 --ignore-lease"],
  ["lease keep-alive --once LEASE"],
  ["lease list"],
  ["lease revoke LEASE"],
  ["lease timetolive LEASE"],
  ["compact 4"],
  ["compact 4"],
  ["get app/a --rev=3"],
  ["watch app/ --prefix --rev=2"],
  ["user add eve:secret"],
  ["role add app"],
  ["role grant-permission app readwrite app/ --prefix"],
  ["role grant-permission app read m --from-key"],
  ["user grant-role eve app"],
  ["user get eve --detail"],
  ["role delete app"],
  ["user get eve"],
  ["user grant-role eve root"],
  ["role delete root"],
  ["role add root"],
  ["user get eve"],
  ["role delete root"],
  ["user get eve"],
  ["user delete eve"],
  ["auth disable"],
  ["lock door echo held"],
  ["del app/ --prefix --prev-kv"],
];

/** What a user sees, without the ids that each server draws and without the client's log. */
async function transcript(endpoint: string): Promise<string[]> {
  const seen: string[] = [];
  let lease = "LEASE";
  for (const [command, input] of SCRIPT) {
    const flags = [`--endpoints=${endpoint}`, "--dial-timeout=60s", "--command-timeout=60s"];
    const child = startChild(["etcdctl", ...flags, ...command.replace("LEASE", lease).split(" ")], {});
    // A command without input may have ended before its pipe is closed.
    child.stdin?.on("error", () => {}).end(input);
    const outputs = [child.stdout, child.stderr].map((stream) => stream && text(stream));
    const [[status], ...printed] = await Promise.all([once(child, "close"), ...outputs]);
    const output = printed.join("").replace(/^(\{"level"|"(ClusterID|MemberID|RaftTerm)").*\n/gm, "");
    lease = /^lease (\w+) granted/.exec(output)?.[1] ?? lease;
    seen.push(`$ ${command}\n${output.replaceAll(lease, "LEASE")}exit ${status}`);
  }
  return seen;
}

t.test("the etcd API answers as a real etcd does", { skip, timeout: 900_000 }, async (t) => {
  const directory = scratchDirectory();
  const etcd = await newEtcd(directory);
  t.teardown(() => etcd.stop());
  const kvd = await newKvd(directory);
  t.teardown(() => kvd.stop());

  const [expected, found] = await Promise.all([transcript(etcd.endpoint), transcript(kvd.endpoint)]);
  t.match(expected.at(-1), /\n1\napp\/c\n4\nexit 0$/, "etcdctl has run its script to the end");
  t.strictSame(found, expected, "etcdctl prints the same");

  // `etcdctl lock` leaves its lease behind, under an id that each server has drawn. It may also expire meanwhile.
  for (const { client } of [etcd, kvd])
    for (const { ID } of (await client.call("Lease.LeaseLeases", {})).leases)
      await client.call("Lease.LeaseRevoke", { ID }).catch(() => undefined);

  // Each store has chosen its own lease ids for the script, so that past must not be read.
  const floor = (await etcd.client.call("KV.Range", { key: Uint8Array.of(0) })).header?.revision ?? 0;
  for (const { client } of [etcd, kvd]) await client.call("KV.Compact", { revision: floor });
  const comparison = new Comparison({ etcd, kvd }, 1, { floor });
  await t.resolves(comparison.run(2000), "2,000 random requests get the same replies and events");
  await t.resolves(comparison.runWithUsers(600), "so do 600 from users whose rights change");
  for (const what of [
    "KV.Put: etcdserver: permission denied",
    "KV.Txn: answered",
    "sent as JSON with numbers",
    "KV.Compact: answered",
    "Watch: events and notices",
  ])
    t.ok(comparison.tally.get(what), what);
});
