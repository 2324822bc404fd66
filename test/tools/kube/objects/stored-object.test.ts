import t from "tap";
import { changeLines, storedText } from "../../../../src/tools/kube/objects/object-text.ts";
import { encryptionKeyOf, readStored } from "../../../../src/tools/kube/objects/stored-object.ts";
import { RECORDING, valuesOf } from "../../../framework/etcd/recorded-kubernetes.ts";
import { fc } from "../../../framework/fast-check.ts";

const textOf = (value: Uint8Array, showsSecrets = false) => storedText(readStored(value)!, { showsSecrets });
const withoutNulls = (value: unknown) => JSON.parse(JSON.stringify(value), (_, inner) => inner ?? undefined);
const json = (fields: object) =>
  Buffer.from(JSON.stringify({ apiVersion: "v1", metadata: { uid: "1" }, ...fields }));
const field = (number: number, content: string) =>
  String.fromCharCode(number * 8 + 2, content.length) + content;
const envelope = (kind: string, content: string) =>
  Buffer.from(`k8s\0${field(1, field(1, "v1") + field(2, kind))}${field(2, content)}`, "latin1");

t.test("a decoded object equals kubectl's, but for resourceVersion and nulls", async (t) => {
  t.ok(RECORDING.samples.length > 20);
  for (const { value, served } of RECORDING.samples) {
    const stored = { ...served, metadata: { ...served.metadata, resourceVersion: undefined } };
    t.strictSame(
      withoutNulls(readStored(Buffer.from(value, "base64"))?.object),
      withoutNulls(stored),
      served.kind,
    );
  }
});

t.test("unknown fields show by number, and integers stay exact", async (t) => {
  const content = `${field(1, field(1, "a"))}${field(2, "new")}\x18${"\xff".repeat(9)}\x01\x20${"\xff".repeat(8)}\x7f`;
  t.hasStrict(readStored(envelope("Future", content))?.object, {
    metadata: { name: "a" },
    "#2": "new",
    "#3": -1,
    "#4": "9223372036854775807",
  });
});

t.test("a value that cannot be read is named, and other values are not taken for objects", async (t) => {
  const deep = json({ spec: 0 })
    .toString()
    .replace(":0", `:${"[".repeat(50_000)}${"]".repeat(50_000)}`);
  t.match(textOf(Buffer.from(deep)), /nested more than 100 levels/);
  t.match(textOf(Buffer.from("k8s:enc:aescbc:v1:key1:...")), /encrypted by the API server with aescbc/);
  for (const path of ["secrets/shop/database", "example.com/widgets/shop/first"])
    t.equal(textOf(valuesOf(path)[0]!.subarray(0, 99)), "(a Kubernetes object of 99 bytes, damaged)");
  for (const text of ["", "k8s", '{"a":1}', '{"a"']) t.equal(readStored(Buffer.from(text)), undefined);
});

t.test("the name of a key may have colons", async (t) => {
  const block = "\0".repeat(16);
  for (const [value, key] of [
    [`aescbc:v1:key-10:05:00Z:${block}`, "aescbc key key-10:05:00Z"],
    [`aescbc:v1:key:Q:${block.slice(2)}`, "aescbc key key"],
    ["aesgcm:v1:clé:é::1 2:\0Q:", "aesgcm key clé:é::1 2"],
    ["secretbox:v1:key::\0", "secretbox key key"],
    [`secretbox:v1:${"k".repeat(400)}:1:\0`, `secretbox key ${"k".repeat(400)}:1`],
    ["kms:v1:vault:eu:\0\x20Q:", "kms v1 provider vault:eu"],
  ])
    t.equal(encryptionKeyOf(Buffer.from(`k8s:enc:${value}`)), key);
});

t.test("no damaged byte makes reading or comparing throw", async () => {
  const whole = valuesOf("deployments/shop/web")[0]!;
  await fc.assert(
    fc.property(fc.integer({ min: 4, max: whole.length - 1 }), fc.nat(255), (index, byte) => {
      textOf(whole.with(index, byte));
      changeLines(whole, whole.with(index, byte), {});
    }),
  );
});

t.test("a Secret is masked, also in its annotations and its changes", async (t) => {
  const secret = valuesOf("secrets/shop/database")[0]!;
  t.match(textOf(secret, true), /swordfish.*password: c3dvcmRmaXNo/s);
  t.notMatch(textOf(secret), /swordfish|c3dvcmRm/);
  const changed = Buffer.from(secret.toString("latin1").replaceAll("swordfish", "swordtail"), "latin1");
  t.strictSame(changeLines(secret, changed, {})?.slice(0, 2), [
    "metadata.annotations.kubectl.kubernetes.io/last-applied-configuration: (masked) → (masked)",
    "data.password: (masked) → (masked)",
  ]);
});

t.test("a change names its fields on one line each", async (t) => {
  const [a, b] = [{ name: "a" }, { name: "b" }];
  for (const [before, after, ...lines] of [
    [[b], [a, b], "x[a].name: (none) → a"],
    [[a, b], [b, a], "x[0].name: a → b", "x[1].name: b → a"],
    [3, "3", 'x: 3 → "3"'],
    [undefined, {}, "x: (none) → {}"],
    [{}, { "a\n": "\x1b[2J" }, 'x.a\\u000a: (none) → "\\u001b[2J"'],
    [`${"a".repeat(99)}b`, `${"a".repeat(99)}c`, `x: …${"a".repeat(20)}b → …${"a".repeat(20)}c`],
  ])
    t.strictSame(changeLines(json({ x: before }), json({ x: after }), {}), lines);
});

t.test("no manager is blamed for a restore", async (t) => {
  const values = valuesOf("deployments/shop/web");
  t.notMatch(changeLines(values.at(-1), values[0], {})!.join(), "field manager");
});
