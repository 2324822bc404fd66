import t from "tap";
import {
  HALF_OPEN_MAX,
  HALF_OPEN_MS,
  HalfOpenTable,
  helloKey,
} from "../../../../src/core/transport/handshake/half-open.ts";
import { UNPROVEN } from "../../../../src/core/transport/handshake/keyring.ts";
import { ChecksumProtection } from "../../../../src/core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";

const ADDRESS = { host: "10.0.0.1", port: 7000 };

function entry(connection: number) {
  const peer = {
    address: ADDRESS,
    connection: connection + 1_000_000,
    windowBytes: 0,
    datagramBytes: 1200,
    datagramBytesMax: 61_440,
    messageBytesMax: 1,
    protection: new ChecksumProtection(new SystemCrypto()),
    remote: UNPROVEN,
    mayMove: false,
  };
  return { connection, peer, hello: new Uint8Array(0), reply: new Uint8Array(0), replaces: [] };
}

t.test("an entry is found by connection and by hello until it is removed or expires", async (t) => {
  const table = new HalfOpenTable();
  table.add(entry(1), 0);
  table.add(entry(2), 10);
  const found = table.byConnection(1);
  t.equal(table.byHello(helloKey(ADDRESS, 1_000_001)), found);
  t.equal(table.byHello(helloKey({ ...ADDRESS, port: 7001 }, 1_000_001)), undefined);
  table.expire(HALF_OPEN_MS);
  t.equal(table.byConnection(1), undefined);
  t.equal(table.byHello(helloKey(ADDRESS, 1_000_001)), undefined);
  t.equal(table.size, 1);
});

t.test("a flood evicts its own oldest entries, and uses bounded memory", async (t) => {
  const table = new HalfOpenTable();
  for (let connection = 0; connection < 10 * HALF_OPEN_MAX; connection++) {
    t.equal(table.add(entry(connection), 0), connection >= HALF_OPEN_MAX);
  }
  t.equal(table.size, HALF_OPEN_MAX);
  t.ok(table.byConnection(10 * HALF_OPEN_MAX - 1));
});

t.test("a flood does not evict the handshake of another principal", async (t) => {
  const table = new HalfOpenTable();
  const remote = { kind: "principal", id: "admin", secret: new Uint8Array(32) } as const;
  table.add({ ...entry(0), peer: { ...entry(0).peer, remote } }, 0);
  for (let connection = 1; connection <= HALF_OPEN_MAX; connection++) table.add(entry(connection), 0);
  t.same(
    [0, 1, 2].map((connection) => table.byConnection(connection)?.connection),
    [0, undefined, 2],
  );
});
