import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { constants, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { servingLeader } from "../framework/clusters/leader.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import type { Scope } from "../framework/scope.ts";
import { peerMessages } from "./peer-messages.ts";
import { parseTrace, STRACE_ARGUMENTS, type TracedCall } from "./syscall-trace.ts";

const WRITES = 20;
const markerOf = (count: number): string => `marker-${count}-in-the-log`;
const hasStrace = spawnSync("strace", ["-V"]).status === 0;

/**
 * How often an Accepted left for a write whose marker is `marker`, and how often it did so only after the
 * write had been received, and then written to the journal.
 */
function acceptedAfterSync(calls: readonly TracedCall[], marker: string): { sent: number; synced: number } {
  let stage: "unknown" | "received" | "durable" = "unknown";
  let slot: number | undefined;
  let sent = 0;
  let synced = 0;
  for (const call of calls) {
    switch (call.kind) {
      case "received":
        for (const message of peerMessages(call.datagram)) {
          if (message.kind !== "accept" || !Buffer.from(message.value.bytes).includes(marker)) continue;
          slot ??= message.slot;
          if (stage === "unknown") stage = "received";
        }
        break;
      case "written":
        if (stage === "received" && Buffer.from(call.bytes).includes(marker)) stage = "durable";
        break;
      case "sent":
        for (const message of peerMessages(call.datagram)) {
          if (message.kind !== "accepted" || !message.slots.some((accepted) => accepted === slot)) continue;
          sent += 1;
          if (stage === "durable") synced += 1;
        }
    }
  }
  return { sent, synced };
}

/** Whether a write to this descriptor returns only when it is on disk. Source: proc(5). */
function isSynchronous(pid: number | undefined, descriptor: number): boolean {
  const flags = /^flags:\s+(\d+)$/m.exec(readFileSync(`/proc/${pid}/fdinfo/${descriptor}`, "utf8"))?.[1];
  return (Number.parseInt(flags ?? "0", 8) & constants.O_DSYNC) !== 0;
}

/** The system calls of one follower while `WRITES` writes are made, one by one. Only synchronous writes count. */
async function traceFollower(t: Scope, output: string): Promise<readonly TracedCall[]> {
  const cluster = await startCluster(t);
  const client = await cluster.client();
  const leader = await servingLeader(cluster);
  const follower = present(
    cluster.list().find(({ id }) => id !== leader),
    "there is a follower",
  );
  const strace = spawn("strace", [...STRACE_ARGUMENTS, "-o", output, "-p", String(follower.pid)], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  await once(strace.stderr, "data");
  await sleep(200);
  for (let count = 0; count < WRITES; count++) {
    await client.put("traced", markerOf(count), { timeoutMs: 10_000 });
    await sleep(30);
  }
  await sleep(200);
  const ended = once(strace, "close");
  strace.kill("SIGINT");
  await ended;
  return parseTrace(readFileSync(output, "utf8")).filter(
    (call) => call.kind !== "written" || isSynchronous(follower.pid, call.descriptor),
  );
}

t.test(
  "Accepted leaves a real node only once the write is on disk in its journal",
  { timeout: 300_000, skip: hasStrace ? false : "strace is not installed: apt-get install strace" },
  async (t) => {
    await withDirectory(async (directory) => {
      const calls = await traceFollower(t, join(directory, "trace"));
      let sent = 0;
      const unwritten = calls.filter((call) => call.kind !== "written");
      for (let count = 0; count < WRITES; count++) {
        const found = acceptedAfterSync(calls, markerOf(count));
        t.equal(found.synced, found.sent, `write ${count}: no Accepted before its sync`);
        sent += found.sent;
        t.equal(
          acceptedAfterSync(unwritten, markerOf(count)).synced,
          0,
          "a trace without writes does not pass",
        );
      }
      t.ok(sent >= WRITES / 2, `${sent} Accepted were seen for ${WRITES} writes`);
    });
  },
);
