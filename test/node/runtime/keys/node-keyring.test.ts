import t from "tap";
import type { KeyChange } from "../../../../src/core/wire/request-messages.ts";
import type { NodeKeys } from "../../../../src/node/runtime/base/node-keys.ts";
import { changedKeys, NodeKeyring } from "../../../../src/node/runtime/keys/node-keyring.ts";
import { newToken } from "../../../../src/system/io/principal-token.ts";
import { fc } from "../../../framework/fast-check.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";

const key = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);
const pair = (fill: number) => ({ publicKey: key(fill), privateKey: key(fill) });
const first = pair(1);
const START: NodeKeys = { pairs: [first], clusterKeys: [key(1)], founder: undefined };
const fills = (keys: readonly Uint8Array[]): readonly (number | undefined)[] => keys.map(([fill]) => fill);

function after(...changes: readonly KeyChange[]): NodeKeys {
  let made = 1;
  const deps = { known: first, newPair: () => pair(++made) };
  return changes.reduce((keys, change) => changedKeys(keys, change, deps), START);
}

t.test("a cluster key is added, activated and made the only one, and each step is idempotent", async (t) => {
  const [add, use, keep] = (["add-cluster-key", "use-cluster-key", "keep-cluster-key"] as const).map(
    (kind): KeyChange => ({ kind, key: key(2) }),
  ) as [KeyChange, KeyChange, KeyChange];
  t.same(fills(after(add).clusterKeys), [1, 2]);
  t.same(fills(after(add, add).clusterKeys), [1, 2]);
  t.same(fills(after(add, use).clusterKeys), [2, 1]);
  t.same(fills(after(add, use, add, use).clusterKeys), [2, 1]);
  t.same(fills(after(add, use, keep).clusterKeys), [2]);
  t.same(fills(after(add, use, keep, add, use, keep).clusterKeys), [2]);
});

t.test("a rotation that was interrupted at any step is followed by another", async (t) => {
  const another = { kind: "add-cluster-key", key: key(3) } as const;
  t.same(fills(after({ kind: "add-cluster-key", key: key(2) }, another).clusterKeys), [1, 2, 3]);
  t.same(fills(after({ kind: "use-cluster-key", key: key(2) }, another).clusterKeys), [2, 1, 3]);
});

t.test("the key pair that other members know is kept, however many newer ones are generated", async (t) => {
  const many = after(...Array.from({ length: 40 }, () => ({ kind: "new-pair" }) as const));
  t.equal(many.pairs[0], first);
  t.equal(many.pairs.at(-1)?.publicKey[0], 41);
  t.ok(many.pairs.length <= 16, "as many as the file of keys takes");
});

t.test("only admins and the members' roots get an admin's share of a full node", async (t) => {
  const keyrings = new Set<NodeKeyring>();
  const { principalKeys } = NodeKeyring.prototype;
  t.capture(NodeKeyring.prototype, "principalKeys", function (this: NodeKeyring, id: string) {
    keyrings.add(this);
    return principalKeys.call(this, id);
  });
  await new KeyedCluster().principal(newToken("app"));
  const [keyring] = keyrings;
  t.same(
    ["admin", "root@n2", "root@n9", "app", "nobody"].filter((id) => keyring?.isAdmin(id)),
    ["admin", "root@n2"],
  );
});

t.test("however rotations overlap, each member accepts the key that the others use", async () => {
  const KINDS = ["add-cluster-key", "use-cluster-key", "keep-cluster-key"] as const;
  type Deps = ConstructorParameters<typeof NodeKeyring>;
  const deps = [{ storage: { identity: {} } }, { keyOf: () => undefined }, {}] as unknown as [
    Deps[1],
    Deps[2],
    Deps[3],
  ];
  const overlap = (order: readonly number[]): boolean => {
    const nodes = [0, 1].map(() => new NodeKeyring(START, ...deps));
    const pending: (() => void)[] = [];
    const send = (fill: number, [kind, ...later]: readonly (typeof KINDS)[number][]): void => {
      let left = nodes.length;
      for (const node of kind === undefined ? [] : nodes)
        pending.push(() => {
          if (kind && node.change({ kind, key: key(fill) }) !== "overtaken" && --left === 0)
            send(fill, later);
        });
    };
    for (const fill of [2, 3, 4]) send(fill, KINDS);
    for (const pick of order) pending.splice(pick % pending.length, 1)[0]?.();
    const held = nodes.map(({ clusterKeys }) => fills(clusterKeys));
    return held.every(([active]) => held.every((accepted) => accepted.includes(active)));
  };
  // Favoring the newest request lets one rotation finish while another is paused.
  const picks = fc.array(fc.oneof(fc.constant(-1), fc.nat(5)), { minLength: 18, maxLength: 18 });
  await fc.assert(fc.property(picks, overlap), { numRuns: 5_000 });
});
