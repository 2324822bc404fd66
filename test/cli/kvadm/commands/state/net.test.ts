import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { netText } from "../../../../../src/cli/kvadm/commands/state/net.ts";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { concatBytes } from "../../../../../src/core/base/bytes.ts";
import { BALLOT_ZERO, type GroupId, slot } from "../../../../../src/core/base/ids.ts";
import { Endpoint } from "../../../../../src/core/transport/endpoint.ts";
import type { LinkId } from "../../../../../src/core/transport/service.ts";
import { encodeRequest } from "../../../../../src/core/wire/client-codec.ts";
import { routedPayload } from "../../../../../src/core/wire/clients/shard-codec.ts";
import { encodeQuiescence } from "../../../../../src/core/wire/members/quiescence-codec.ts";
import { dropsAt } from "../../../../../src/node/daemon/machine-metrics.ts";
import { SystemCrypto } from "../../../../../src/system/io/system-crypto.ts";
import { SystemRandom } from "../../../../../src/system/io/system-random.ts";
import { pathTo, polled } from "../../../../framework/fixtures/polled.ts";
import { runWith } from "../../../../framework/processes/run-at.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const PRINCIPAL = { id: "web", secret: new Uint8Array(32).fill(7) };
const CLIENT = { host: "10.0.0.1", port: 40_000 };
const NODE = { host: "10.0.0.2", port: 7400 };

t.test("a row for each direction, and why datagrams were dropped", async (t) => {
  const counters = new Map([
    ["dropped_bad_tag", 3],
    ["hello_malformed", 9],
  ]);
  const peers = [
    pathTo("n2", { acked: 9, lost: 1, queuedBytes: 2048, keysAgeMs: 61_000.4 }, 12),
    { ...pathTo("n3"), up: false },
    pathTo("n4"),
  ];
  const [first, second] = polled([
    { status: { peers, counters }, measures: { figures: new Map([["receive_drops", 7]]) } },
    { status: { counters: new Map() } },
  ]);
  if (first === undefined || second === undefined) throw new Error("there are two");
  t.equal(
    netText([first, { ...second, status: undefined }]),
    [
      "FROM  TO  RTT        LOSS  SENT  LOST  WINDOW  QUEUED  DATAGRAM  KEYS",
      "n1    n2  12.0ms     0.0%  10    1     12K     2.0K    1200      1m1s",
      "n1    n3  no link",
      "n1    n4  1.0ms      0.0%  0     0     12K     0B      1200      -",
      "n2    -   no answer",
      "n1 dropped: bad_tag 3, full_buffer 7",
      "",
    ].join("\n"),
  );
});

t.test("the kernel's drops are those of the sockets at the port", async (t) => {
  const table = [
    "   sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode ref pointer drops",
    " 4713: 0100007F:1CE8 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 35715 2 0 12        ",
    " 4714: 0200007F:1CE8 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 35716 2 0 5         ",
    " 6687: 0100007F:AE79 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 56322 2 0 99        ",
    "",
  ].join("\n");
  t.equal(dropsAt(table, 7400), 17);
});

/** A capture of a client that greets a node and asks it something, and the key log of one end. */
function recorded(logger: "initiator" | "responder" = "responder"): { capture: Uint8Array; keyLog: string } {
  const records: Uint8Array[] = [];
  const secrets: string[] = [];
  const options = {
    receiveBufferBytes: 1 << 20,
    linksMax: 8,
    messageBytesMax: 1 << 20,
    isSameHost: () => false,
    idleTimeoutMs: 5_000,
  };
  const crypto = new SystemCrypto();
  const handler = {
    judge: () => ({ kind: "accept", reply: new Uint8Array(0), replaces: [] }) as const,
    onUp: () => undefined,
    onPayload: () => undefined,
    onDown: () => undefined,
  };
  const waiting: (() => void)[] = [];
  const deliver = (
    from: typeof CLIENT,
    to: typeof CLIENT,
    datagram: Uint8Array,
    receiver: () => Endpoint,
  ) => {
    const bytes = datagram.slice();
    records.push(record(from, to, bytes));
    waiting.push(() => receiver().receive(bytes.slice(), from, 1));
  };
  const shared = { crypto, random: new SystemRandom(), handler };
  const keyring = { pairs: [], clusterKeys: [], principalKeys: () => [PRINCIPAL.secret] };
  const logOf = (end: typeof logger) => (receiver: number, secret: Uint8Array) => {
    if (end === logger) secrets.push(`${receiver.toString(16).padStart(8, "0")} ${secret.toHex()}`);
  };
  const node: Endpoint = new Endpoint(options, {
    ...shared,
    keyring,
    onSecret: logOf("responder"),
    transmit: (_, datagram) => deliver(NODE, CLIENT, datagram, () => client),
  });
  const client: Endpoint = new Endpoint(options, {
    ...shared,
    transmit: (_, datagram) => deliver(CLIENT, NODE, datagram, () => node),
    onSecret: logOf("initiator"),
  });
  const link: LinkId = client.connect(NODE, new Uint8Array(0), 0, { kind: "principal", ...PRINCIPAL });
  for (let round = 0; round < 6; round++) {
    if (round === 3) client.sendMessage(link, encodeRequest({ kind: "ping", id: 1 }));
    if (round === 4) {
      const group = 7 as GroupId;
      client.sendMessage(link, routedPayload(encodeRequest({ kind: "status", id: 2 }), { group }));
      client.sendMessage(link, encodeQuiescence({ group, ballot: BALLOT_ZERO, chosen: slot(0) }));
    }
    for (const end of [client, node]) end.flush(1);
    for (const next of waiting.splice(0)) next();
  }
  const header = new Uint8Array(24);
  const view = new DataView(header.buffer);
  view.setUint32(0, 0xa1b2c3d4, true);
  view.setUint32(20, 101, true);
  return { capture: concatBytes([header, ...records]), keyLog: `${secrets.join("\n")}\n` };
}

/** A record of a capture of raw IP. */
function record(from: typeof CLIENT, to: typeof CLIENT, datagram: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(16 + 28 + datagram.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, 1_700_000_000, true);
  view.setUint32(8, 28 + datagram.length, true);
  view.setUint32(12, 28 + datagram.length, true);
  bytes.set([0x45], 16);
  bytes.set([17], 16 + 9);
  bytes.set(from.host.split(".").map(Number), 16 + 12);
  bytes.set(to.host.split(".").map(Number), 16 + 16);
  view.setUint16(16 + 20, from.port);
  view.setUint16(16 + 22, to.port);
  view.setUint16(16 + 24, 8 + datagram.length);
  bytes.set(datagram, 16 + 28);
  return bytes;
}

const dir = tempDirectory(t);
const file = (name: string, content: Uint8Array | string): string => {
  writeFileSync(join(dir, name), content);
  return join(dir, name);
};
const decode = (...argv: readonly string[]) => runWith(KVADM, ["net", "decode", ...argv]);

t.test("captured packets are read with the secrets of their links, and only with them", async (t) => {
  const { capture, keyLog } = recorded();
  const path = file("kvd.pcap", capture);
  const told = await decode(path, "--keys", file("secrets", keyLog));
  t.match(told, { status: 0, stdout: /10\.0\.0\.1:40000 > 10\.0\.0\.2:7400 {2}1200B {2}sealedHello\n/ });
  t.match(told.stdout, /data [0-9a-f]{8} #\d+ .*pingRequest \d+B/);
  t.match(told.stdout, /groupRequest \d+B \(status for group 7\), rest \d+B \(group 7 wakes\)/);
  t.notMatch(told.stdout, /\(sealed\)|not sealed/);
  const sealed = await decode(path);
  t.match(sealed, { status: 0, stdout: /data [0-9a-f]{8} #\d+ \(sealed\)/ });
  t.notMatch(sealed.stdout, /pingRequest/);
  const wrong = file("wrong", keyLog.replaceAll(/ .*/g, ` ${"00".repeat(32)}`));
  t.match(await decode(path, "--keys", wrong), { stdout: /not sealed with its secret/ });
});

t.test("the key log of the end that has opened a link reads it, too", async (t) => {
  const { capture, keyLog } = recorded("initiator");
  const { stdout } = await decode(file("opened.pcap", capture), "--keys", file("opener", keyLog));
  t.match(stdout, /pingRequest/);
  t.notMatch(stdout, /\(sealed\)|not sealed/);
});

t.test("a file that is not a capture is refused with advice", async (t) => {
  t.match(await decode(file("text", "hello")), { status: 2, stderr: /tcpdump -w FILE udp/ });
  const next = new Uint8Array(64);
  next.set([0x0a, 0x0d, 0x0d, 0x0a]);
  t.match(await decode(file("ng", next)), { status: 2, stderr: /editcap -F pcap/ });
  t.match(await decode(join(dir, "absent")), { status: 9, stderr: /cannot read/ });
});
