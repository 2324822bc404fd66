import t from "tap";
import { netText } from "../../../../src/cli/kvadm/verbs/net.ts";
import { dropsAt } from "../../../../src/daemon/machine-figures.ts";
import { pathTo, surveyed } from "../../shared/monitor/surveyed.ts";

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
  const [first, second] = surveyed([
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
