import t from "tap";
import { ClientQuotas, GUARANTEED_PART, OVERDRAFT_PART } from "../../../src/core/transport/client-quotas.ts";
import { SHARED_BYTES_MAX } from "../../../src/core/transport/endpoint.ts";
import type { Keyring, Remote } from "../../../src/core/transport/handshake/keyring.ts";
import { encrypted, KEYRING, PRINCIPAL } from "../../framework/simulation/encrypted-endpoint.ts";
import { indexOf, LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";

const SIZE = 10_240;
const keyring: Keyring = {
  ...KEYRING,
  principalKeys: () => [PRINCIPAL.secret],
  isAdmin: (id) => id.startsWith("admin"),
};
const named = (id: string) => ({ ...PRINCIPAL, id });

function openAll(quotas: ClientQuotas, remote: Remote) {
  const links = [];
  while (links.length <= SIZE && quotas.admits(remote, 0)) links.push(quotas.open(remote));
  return links;
}

t.test("one principal may have all links, and each admin still gets its share", async (t) => {
  const quotas = new ClientQuotas(SIZE, SIZE, keyring);
  const first = openAll(quotas, named("admin of everything"));
  t.equal(first.length, SIZE);
  const others = Array.from({ length: 20 }, (_, index) => openAll(quotas, named(`app${index}`)));
  t.equal(others[0]?.length, GUARANTEED_PART * SIZE);
  t.equal(others.flat().length, OVERDRAFT_PART * SIZE);
  const admin = openAll(quotas, named("admin"));
  t.equal(admin.length, GUARANTEED_PART * SIZE);
  const keys = [...keyring.pairs.map(({ publicKey }) => publicKey), new Uint8Array(32)];
  t.same(
    keys.map((key) => quotas.admits({ kind: "node", key, clusterKey: key }, 0)),
    [true, false],
    "the node's own key counts as an admin's",
  );
  for (const { release } of [...first, ...others.flat(), ...admin]) release();
  t.equal(openAll(quotas, named("app0")).length, SIZE);
});

t.test("a principal that holds all links and memory does not shut another one out", async (t) => {
  const world = new LossyWorld(1, encrypted(PRINCIPAL, keyring));
  const long = numbered(0, 4 * 2 ** 20 - 2000);
  const linksMax = Math.max(1 / GUARANTEED_PART, Math.ceil(SHARED_BYTES_MAX / long.length));
  const [node, heavy, other] = [world.host({ linksMax }), world.host(), world.host()];
  for (let count = 0; count <= linksMax; count++)
    heavy.endpoint.connect(node.address, Uint8Array.of(), world.nowMs);
  world.run(10);
  t.equal(node.ups.length, linksMax);
  for (const { link } of heavy.ups) heavy.endpoint.sendMessage(link, long);
  world.run(1);
  world.filter = (from, to) => from.port !== heavy.address.port && to.port !== heavy.address.port;
  const reply = numbered(2, 200_000);
  for (const { link } of node.ups) while (node.endpoint.sendMessage(link, reply));

  other.endpoint.connect(node.address, Uint8Array.of(), world.nowMs, named("other"));
  world.run(10);
  other.endpoint.sendMessage(other.link, numbered(1, 200_000));
  node.endpoint.sendMessage(node.link, reply);
  world.run(100);
  t.same([node.payloads.map(indexOf), other.payloads.map(indexOf), node.downs], [[1], [2], []]);
});
