import t from "tap";
import { parseRequestId } from "../../../../src/core/calls/request-id.ts";
import { rightsOf } from "../../../../src/core/kv/access/rights.ts";
import { MESSAGE_TYPE } from "../../../../src/core/wire/payload.ts";
import { credentialsOf, FIRST_ADMIN } from "../../../../src/lab/world/encrypted-transport.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { failureOf, SlowCluster } from "../../../framework/simulation/slow-cluster.ts";

const crypto = new SystemCrypto();
const SHORT = { timeoutMs: 1_500 };
const NEW_KEY = { kind: "add-cluster-key", key: new Uint8Array(32) } as const;
/** A client ID whose commands a test can keep from the followers. */
const DELAYED = Buffer.alloc(16, 7);

const outcomeOf = async (request: Promise<unknown>) => (await failureOf(request))?.message ?? "done";

/** Three nodes with a second admin, `former`. Messages of the types in `lost` do not arrive. */
async function startCluster() {
  const lost = new Set<unknown>();
  const cluster = new SlowCluster(
    { seed: 1, crypto, settle: settledPromises },
    {
      isSwallowed: (message) =>
        lost.has(message[0]) ||
        (lost.has(DELAYED) && message[0] === MESSAGE_TYPE.accept && Buffer.from(message).includes(DELAYED)),
    },
  );
  const admin = cluster.client(FIRST_ADMIN, cluster.members);
  const former = {
    role: "admin",
    verifier: credentialsOf("former", crypto).secret,
    timeoutMs: 20_000,
  } as const;
  await cluster.play(admin.createPrincipal("former", former).then(() => cluster.host.sleep(1_000)));
  const leader = cluster.members.find(({ isServing }) => isServing)!;
  const [node, third] = cluster.members.filter((member) => member !== leader);
  const play = (story: () => Promise<void>) => cluster.play(story());
  /** Kills the leader, and returns its successor as soon as that is elected. */
  const replaceLeader = async () => {
    leader.kill();
    for (;;) {
      await cluster.host.sleep(10);
      const successor = [node!, third!].find(({ groups }) => groups[0]?.isLeading);
      if (successor !== undefined) return successor;
    }
  };
  return { cluster, admin, leader, node: node!, third: third!, lost, play, replaceLeader };
}

t.test("without a quorum an admin can diagnose a node, and only its own root can change it", async (t) => {
  const { cluster, leader, node, third, play } = await startCluster();
  await play(async () => {
    for (const member of [leader, third]) member.kill();
    await cluster.host.sleep(2_000);
    const { address } = node;
    const { operator } = cluster.client(FIRST_ADMIN, [node]);
    t.match(await outcomeOf(operator.installCertificate(address, "PEM", SHORT)), /no leader has confirmed/);
    t.match(await outcomeOf(operator.shortenLog(address, 0, SHORT)), /no leader has confirmed/);
    t.equal(await outcomeOf(operator.status(address)), "done");
    t.match(await outcomeOf(operator.certificates(address)), /does not store a certificate/);
    t.match(await outcomeOf(operator.recording(address, 0)), /recorder is turned off/);
    t.match(await outcomeOf(operator.refetch(address)), /not fenced/);
    const changeAs = (member: typeof node) =>
      outcomeOf(cluster.client(cluster.rootOf(member), [node]).operator.changeKeys(address, NEW_KEY, SHORT));
    t.match(await changeAs(third), /no leader has confirmed/);
    t.equal(await changeAs(node), "done");
  });
});

t.test("a node that cannot catch up obeys a current admin, but not a revoked one", async (t) => {
  const { cluster, admin, node, lost, play } = await startCluster();
  await play(async () => {
    node.kill();
    await admin.revokePrincipal("former");
    await cluster.host.sleep(1_000);
    lost.add(MESSAGE_TYPE.chosen);
    node.start();
    await cluster.host.sleep(2_000);
    const [current, former] = [cluster.client(FIRST_ADMIN, [node]), cluster.client("former", [node])];
    t.equal(await outcomeOf(current.put("secret", "later")), "done");
    t.equal(await outcomeOf(current.operator.changeKeys(node.address, NEW_KEY)), "done");
    t.match(await outcomeOf(current.operator.recording(node.address, 0)), /recorder is turned off/);
    t.match(
      await outcomeOf(former.operator.installCertificate(node.address, "PEM", SHORT)),
      /no leader has confirmed/,
    );
    t.match(await outcomeOf(former.operator.recording(node.address, 0, SHORT)), /no leader has confirmed/);
    t.match(await outcomeOf(former.operator.stand(node.address, SHORT)), /no leader has confirmed/);
  });
});

t.test("a new leader drops the writes that it has queued before it learned of a revocation", async (t) => {
  const { cluster, admin, lost, play, replaceLeader } = await startCluster();
  await play(async () => {
    lost.add(MESSAGE_TYPE.accepted);
    await failureOf(admin.revokePrincipal("former", { timeoutMs: 200 }));
    const successor = await replaceLeader();
    const puts = ["former", FIRST_ADMIN].map((id) => outcomeOf(cluster.client(id, [successor]).put(id, "1")));
    await cluster.host.sleep(100);
    lost.clear();
    t.match(await Promise.all(puts), [/was revoked/, "done"]);
  });
});

t.test("a new leader keeps the last admin, although it has not applied the other's revocation", async (t) => {
  const { cluster, admin, lost, play, replaceLeader } = await startCluster();
  await play(async () => {
    lost.add(MESSAGE_TYPE.accepted);
    await failureOf(admin.revokePrincipal("former", { timeoutMs: 200 }));
    const successor = await replaceLeader();
    const revocation = outcomeOf(cluster.client(FIRST_ADMIN, [successor]).revokePrincipal(FIRST_ADMIN));
    await cluster.host.sleep(100);
    lost.clear();
    t.match(await revocation, /is the last admin/);
  });
});

t.test("an admin whose key was rotated during its revocation does not count as staying", async (t) => {
  const { cluster, leader, lost, play } = await startCluster();
  await play(async () => {
    const [admin, other] = [cluster.client(FIRST_ADMIN, [leader]), cluster.client(FIRST_ADMIN, [leader])];
    for (const client of [admin, other]) await client.get("any");
    const end = leader.status()?.end;
    const rotation = admin.rotatePrincipal("former", { verifier: credentialsOf("other", crypto).secret });
    while (leader.status()?.end === end) await cluster.host.sleep(0.05);
    const first = outcomeOf(
      other.revokePrincipal("former", { identity: { client: DELAYED, sequence: 1, repeatableMs: 60_000 } }),
    );
    lost.add(DELAYED);
    await Promise.all([rotation, cluster.host.sleep(60)]);
    const second = outcomeOf(admin.revokePrincipal(FIRST_ADMIN));
    await cluster.host.sleep(40);
    lost.clear();
    t.match([await first, await second], ["done", /is the last admin/]);
  });
});

t.test("a write that a new leader has queued succeeds if its client repeats it on a new link", async (t) => {
  const { cluster, lost, play, replaceLeader } = await startCluster();
  await play(async () => {
    lost.add(MESSAGE_TYPE.accepted);
    const successor = await replaceLeader();
    const [first, second] = [cluster.client("former", [successor]), cluster.client("former", [successor])];
    const { requestId } = await first.put("a", "1", { timeoutMs: 50 }).catch((error) => error);
    const retry = outcomeOf(second.put("a", "1", { requestId: parseRequestId(requestId)! }));
    await cluster.host.sleep(50);
    first.close();
    await cluster.host.sleep(50);
    lost.clear();
    t.equal(await retry, "done");
  });
});

t.test("the watch of a member's root ends with the member's removal", async (t) => {
  const { cluster, admin, leader, node, play } = await startCluster();
  await play(async () => {
    const watch = cluster.client(cluster.rootOf(node), [leader]).watch({ key: "secret" });
    const first = failureOf(watch[Symbol.asyncIterator]().next());
    await cluster.host.sleep(500);
    node.isDismissed = true;
    const { membership } = await admin.operator.members();
    await admin.operator.changeMembers({
      epoch: membership.epoch,
      step: { kind: "remove", name: node.name },
    });
    await admin.put("secret", "later");
    t.match(await first, { code: "forbidden" });
  });
});

t.test("a gateway's write that waits for a leader does not outlive a rotation of its key", async (t) => {
  const { cluster, admin, node, play } = await startCluster();
  await play(async () => {
    cluster.cutOff(node);
    await cluster.host.sleep(2_000);
    await admin.rotatePrincipal("former", { verifier: credentialsOf("new", crypto).secret, graceMs: 0 });
    const { client } = cluster.gateway(node);
    const puts = ["former", FIRST_ADMIN].map((id) => {
      const rights = rightsOf(id, node.groups[0]!.state.machine.principals.get(id));
      return outcomeOf(client.onBehalfOf({ rights, source: "" }).put(id, "1", { timeoutMs: 20_000 }));
    });
    await cluster.host.sleep(500);
    cluster.network.heal();
    t.match(await Promise.all(puts), [/key or role has just changed/, "done"]);
  });
});
