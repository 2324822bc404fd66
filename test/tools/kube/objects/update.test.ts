import { encode } from "cborg";
import t from "tap";
import { fieldChanges } from "../../../../src/tools/kube/objects/field-changes.ts";
import { objectIn } from "../../../../src/tools/kube/objects/stored-object.ts";
import { at } from "../../../../src/tools/kube/objects/tree.ts";
import { restoredValue } from "../../../../src/tools/kube/objects/update.ts";
import { RECORDING, valuesOf } from "../../../framework/etcd/recorded-kubernetes.ts";

const read = (value: Uint8Array) => objectIn({ value })!;

t.test("a rollback in protobuf has the old spec, the current status and a higher generation", async (t) => {
  const [old, current] = [0, -1].map((index) => valuesOf("deployments/shop/web").at(index)!);
  const written = read(restoredValue(old!, current));
  t.strictSame(written["spec"], read(old!)["spec"]);
  t.strictSame(written["status"], read(current!)["status"]);
  t.equal(at(written, "metadata", "generation"), Number(at(read(current!), "metadata", "generation")) + 1);
});

t.test("an update that changes nothing keeps every field of every kind", async (t) => {
  for (const sample of RECORDING.samples) {
    const value = Buffer.from(sample.value, "base64");
    t.strictSame(read(restoredValue(value, value)), read(value), sample.served.kind);
  }
});

t.test("a Pod in protobuf returns with the status of a new one", async (t) => {
  const value = Buffer.from(RECORDING.samples.find(({ served }) => served.kind === "Pod")!.value, "base64");
  const status = { phase: "Pending", qosClass: at(read(value), "status", "qosClass") };
  t.strictSame(read(restoredValue(value)), { ...read(value), status });
});

t.test("a rescued namespace is active again", async (t) => {
  const values = valuesOf("namespaces/shop");
  t.strictSame(fieldChanges(read(restoredValue(values[0]!, values.at(-1))), read(values[0]!)), []);
});

t.test("CBOR is read, and an update keeps large integers and new finalizers", async (t) => {
  const bytes = (text: string) => new TextEncoder().encode(text);
  const fields = (entries: object) =>
    new Map(Object.entries(entries).map(([name, value]) => [bytes(name), value]));
  const metadata = fields({ uid: bytes("1"), generation: 1, finalizers: [bytes("a")] });
  const old = Uint8Array.of(
    0xd9,
    0xd9,
    0xf7,
    ...encode(fields({ apiVersion: bytes("x/v1"), metadata, spec: 2n ** 62n + 1n })),
  );
  const current = bytes(
    '{"apiVersion":"x/v1","metadata":{"uid":"1","generation":4,"finalizers":["b"]},"spec":1,"status":9007199254740993}',
  );
  t.match(
    new TextDecoder().decode(restoredValue(old, current)),
    /^(?=.*"generation":5)(?=.*\["a","b"\])(?=.*"spec":4611686018427387905\b)(?=.*"status":9007199254740993\b)/,
  );
});
