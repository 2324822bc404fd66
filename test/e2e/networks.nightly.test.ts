import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { runProgram } from "../../src/cli/shared/program/program.ts";
import { present } from "../../src/core/base/assert.ts";
import { openUdpNetwork, type UdpNetwork } from "../../src/system/io/udp-network.ts";
import { UdpRelay } from "../../src/tools/dev/udp-relay.ts";
import type { Finding } from "../../src/tools/monitor/findings.ts";
import { sharedCluster } from "../framework/clusters/shared-cluster.ts";
import { createCluster } from "../framework/clusters/test-cluster.ts";
import { FakeTerminal } from "../framework/processes/fake-terminal.ts";
import { runAt } from "../framework/processes/run-at.ts";

// The members know each other by the relay's ports, which let no client through. Their own ports stand for published ones.
const names = ["n1", "n2", "n3"];
const relay = await UdpRelay.open(names);
t.teardown(() => relay.close());
const cluster = await createCluster(t, { advertised: relay.advertised });
relay.connect(cluster.addresses());
await Promise.all(names.map((name) => cluster.start(name)));

const at = (...endpoints: string[]) => ({ endpoints: () => endpoints });
const published = cluster.endpoints();

/** Repeats a command while a link or the leader is still missing, and returns its last result. */
async function settled(endpoints: readonly string[], ...argv: string[]) {
  for (let left = 10; ; left--) {
    const result = await runAt(at(...endpoints), KVADM, argv, "20s");
    if (result.status === 0 || left === 0) return result;
  }
}

/** A busy machine causes elections, so this asks again during one. */
async function healthWithLeader() {
  for (let left = 10; ; left--) {
    const health = JSON.parse((await cluster.kvadm("health", "-o", "json")).stdout);
    if (health.serves || left === 0) return health;
  }
}

t.test("a cluster that is reached only through published ports is healthy", async (t) => {
  t.match(await cluster.kvcli("put", "a", "1"), { status: 0 });
  t.match(await settled(published, "status"), { status: 0, stdout: /\nhealthy: / });
  const { serves, findings } = await healthWithLeader();
  // On a busy machine the relay delays packets, and the first links may still be missing.
  const others = findings.filter(({ evidence }: Finding) => !/round trip|no link to/.test(evidence));
  t.same({ serves, others }, { serves: true, others: [] });
});

t.test("members that only this host cannot reach are not called down", async (t) => {
  const leader = (await settled(published, "leader", "-o", "value")).stdout.trim();
  const follower = published.filter((_, index) => names[index] !== leader).slice(0, 1);
  const status = await settled(follower, "status");
  t.match(status, { status: 0, stdout: new RegExp(`\\n${leader} .* no path `) });

  const terminal = new FakeTerminal({ KVD_ENDPOINTS: follower.join(), KVD_TIMEOUT: "20s" }, { isLive: true });
  await runProgram(KVADM, ["doctor"], terminal);
  t.notMatch(terminal.stdout, /majority|recover/);
  t.same(
    terminal.stdout.split("\n").filter((line) => line.length > 80),
    [],
    "and doctor fits a terminal",
  );
});

t.test("endpoints of two clusters are named", async (t) => {
  const both = at(...published, ...(await sharedCluster(1)).endpoints());
  const { status, stderr } = await runAt(both, KVADM, ["doctor"], "20s");
  t.equal(status, 5);
  t.match(stderr, /\S+ belongs to another cluster/);
});

/** A port that passes datagrams to n1 and back, up to these lengths. */
async function narrowPath(t: { teardown(action: () => void): unknown }, there: number, back: number) {
  const open = async (): Promise<UdpNetwork> => {
    const network = await openUdpNetwork({ host: "127.0.0.1", port: 0 });
    t.teardown(() => network.close());
    return network;
  };
  const [proxy, node] = [await open(), present(cluster.addresses()[0], "n1")];
  const ways = new Map<number, Promise<UdpNetwork>>();
  proxy.onDatagram(async (datagram, client) => {
    const way = ways.get(client.port) ?? open();
    if (!ways.has(client.port)) {
      ways.set(client.port, way);
      (await way).onDatagram((answer) => answer.length <= back && proxy.send(client, answer));
    }
    if (datagram.length <= there) (await way).send(node, datagram);
  });
  return `127.0.0.1:${proxy.local.port}`;
}

/** During an election the node has no large answer to send, so this asks again. */
async function errorOfLargeGet(path: string) {
  for (let left = 10; ; left--) {
    const { stderr } = await runAt(at(path), KVCLI, ["get", "large"], "4s");
    if (!/no quorum|no leader/.test(stderr) || left === 0) return stderr;
  }
}

t.test("an error names a path that drops large packets, in either direction", async (t) => {
  await cluster.kvcli("put", "large", "x".repeat(1500));
  const paths = [await narrowPath(t, 1100, 65_000), await narrowPath(t, 65_000, 1100)];
  for (const error of await Promise.all(paths.map(errorOfLargeGet)))
    t.match(error, /the path drops packets of 1,200 bytes/);
});
