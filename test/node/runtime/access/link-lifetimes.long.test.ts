import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { MESSAGE_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { Endpoint } from "../../../../src/core/transport/endpoint.ts";
import type { Credentials, Keyring } from "../../../../src/core/transport/handshake/keyring.ts";
import { encodeHello } from "../../../../src/core/wire/members/hello-codec.ts";
import { encodePayload, MESSAGE_TYPE } from "../../../../src/core/wire/payload.ts";
import { kvd } from "../../../../src/core/wire/schema.generated.js";
import { newToken, verifierOf } from "../../../../src/system/io/principal-token.ts";
import { credentialsOf, KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

const CLIENT_HELLO = encodeHello({ kind: "client", clusterId: new Uint8Array(0) });

/** Opens a bare link to n1 and keeps it alive. Returns what has become of it so far. */
function linkTo(
  cluster: KeyedCluster,
  hello: Uint8Array,
  credentials: Credentials,
  keyring?: Keyring,
): string[] {
  const { network, clock, timers, random, crypto } = cluster.seams();
  const events: string[] = [];
  const sizes = { receiveBufferBytes: 1 << 20, linksMax: 1, messageBytesMax: MESSAGE_BYTES_MAX };
  const endpoint = new Endpoint(
    { ...sizes, isSameHost: () => false, idleTimeoutMs: 5_000 },
    {
      random,
      crypto,
      keyring,
      transmit: (to, datagram) => network.send(to, datagram),
      handler: {
        judge: () => ({ kind: "ignore" }),
        onUp: () => events.push("up"),
        onPayload: () => undefined,
        onDown: (_link, reason) => events.push(reason),
      },
    },
  );
  network.onDatagram((datagram, from) => endpoint.receive(datagram, from, clock.nowMs()));
  timers.every(20, () => {
    endpoint.tick(clock.nowMs());
    endpoint.flush(clock.nowMs());
  });
  endpoint.connect(present(cluster.endpoints[0], "n1 exists"), hello, clock.nowMs(), credentials);
  return events;
}

/** Writes without a pause while `during` runs. Returns how many writes have failed, and how many ballots there were. */
async function underLoad(cluster: KeyedCluster, during: () => Promise<unknown>) {
  const client = cluster.client({ credentials: credentialsOf(cluster.adminToken) });
  await cluster.ended(client.put("n", "0"));
  const { timers } = cluster.seams();
  const ballots = new Set<string>();
  const counts = { done: 0, failed: 0 };
  let isOver = false;
  const load = (async () => {
    while (!isOver) {
      for (const node of cluster.nodes) ballots.add(node.status().ballot);
      await client.modify("n", { op: "incr" }, { timeoutMs: 1_000 }).then(
        () => counts.done++,
        () => counts.failed++,
      );
      await new Promise((resolve) => timers.after(20, () => resolve(undefined)));
    }
  })();
  await during();
  isOver = true;
  await cluster.ended(load);
  const { record } = await cluster.ended(client.get("n"));
  return {
    failed: counts.failed,
    ballots: ballots.size,
    surplus: Number(new TextDecoder().decode(record?.value)) - counts.done,
  };
}

const UNDISTURBED = { failed: 0, ballots: 1, surplus: 0 };
const count = (events: readonly string[], event: string): number =>
  events.filter((one) => one === event).length;

t.test(
  "the cluster key alone opens no link, and members renew theirs unnoticed when it changes",
  async (t) => {
    const cluster = new KeyedCluster();
    const { admin, endpoints, events } = cluster;
    const { clusterId, membership } = await cluster.ended(admin.operator.members());
    const pair = cluster.seams().crypto.keyPair(new Uint8Array(32).fill(7));
    const keyring = { pairs: [pair], clusterKeys: [cluster.clusterKey], principalKeys: () => [] };
    const n1: Credentials = { kind: "node", key: present(membership.members[0]?.key, "n1 has a key") };
    const identity = {
      clusterId,
      node: 9,
      incarnation: new Uint8Array(16),
      startCount: 1,
      nonce: new Uint8Array(8),
    };
    const newcomer = encodePayload(MESSAGE_TYPE.peerHello, kvd.PeerHello, {
      ...identity,
      version: CLUSTER_LATEST,
    });
    const strangers = [newcomer, CLIENT_HELLO].map((hello) => linkTo(cluster, hello, n1, keyring));
    await cluster.runFor(7_000);
    t.same(strangers, [["no_answer"], ["no_answer"]]);
    const outcome = await underLoad(cluster, async () => {
      events.length = 0;
      const key = new Uint8Array(32).fill(8);
      for (const kind of ["add-cluster-key", "use-cluster-key", "keep-cluster-key"] as const)
        await cluster.ended(Promise.all(endpoints.map((at) => admin.operator.changeKeys(at, { kind, key }))));
      await cluster.runFor(3_500);
    });
    t.same(outcome, UNDISTURBED);
    t.equal(count(events, "peer_up"), 6, "both ends of three links");
  },
);

t.test(
  "a principal's link ends with its key: at a revocation, and after the grace of a rotation",
  async (t) => {
    const cluster = new KeyedCluster();
    const tokens = [newToken("revoked"), newToken("rotated"), newToken("kept")];
    for (const token of tokens) await cluster.principal(token);
    const links = tokens.map((token) => linkTo(cluster, CLIENT_HELLO, credentialsOf(token)));
    await cluster.runFor(200);
    await cluster.ended(cluster.admin.revokePrincipal("revoked"));
    await cluster.ended(
      cluster.admin.rotatePrincipal("rotated", { verifier: verifierOf(newToken("rotated")), graceMs: 6_000 }),
    );
    await cluster.runFor(5_000);
    t.same(
      links.map((events) => events.at(-1)),
      ["closed_by_peer", "up", "up"],
    );
    await cluster.runFor(6_000);
    t.same(
      links.map((events) => events.at(-1)),
      ["closed_by_peer", "closed_by_peer", "up"],
    );
  },
);

t.test("links end at their greatest age, without a failed request or an election", async (t) => {
  const cluster = new KeyedCluster({ linkAgeMsMax: 8_000 });
  await cluster.ended(cluster.admin.put("a", "1"));
  const link = linkTo(cluster, CLIENT_HELLO, credentialsOf(cluster.adminToken));
  const watched = cluster.admin.watch({ prefix: "late" })[Symbol.asyncIterator]().next();
  const outcome = await underLoad(cluster, () => {
    cluster.events.length = 0;
    return cluster.runFor(18_000);
  });
  t.same(outcome, UNDISTURBED);
  t.same(link, ["up", "closed_by_peer"]);
  t.equal(count(cluster.events, "peer_up"), 12, "both ends of three links, twice");
  await cluster.ended(cluster.admin.put("late", "1"));
  t.equal(await cluster.codeOf(watched), "done", "a watch goes on");
});
