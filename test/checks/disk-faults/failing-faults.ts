import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { failingDiskLibrary } from "../../framework/storage/failing-disk.ts";
import { type Bench, lastLine, TIMEOUT_MS } from "./bench.ts";
import type { Daemon } from "./daemon.ts";
import { Deviation, type Fault } from "./fault.ts";

const WRITES = 20;

/** A disk that fails, or takes long, while a node runs on it. */
export const FAILING_FAULTS: readonly Fault[] = [
  failsAs("a sync fails (EIO), follower", "sync EIO", "follower"),
  failsAs("a sync fails (EIO), leader", "sync EIO", "leader"),
  failsAs("a write fails (EIO)", "write EIO", "follower"),
  failsAs("a write finds no space (ENOSPC)", "write ENOSPC", "follower"),
  failsAs("a sync outlasts disk.timeout", "sync 60000", "follower", ["--disk-timeout", "10s"]),
  {
    name: "the leader's disk pauses for 20 s",
    promised: "alarm, hands over, stays up; returns by itself",
    run: async (bench) => {
      const disk = new FailingDisk(bench);
      const node = await bench.follower();
      await bench.stop(node);
      const daemon = disk.start(node);
      await bench.returns(node);
      await bench.handOverTo(node);
      disk.set("sync 20000");
      await bench.until("it follows, with an alarm", async () => {
        const status = await bench.status(node);
        return status?.role === "follower" && /the disk is stalled/.test(status.alarms.join());
      });
      await bench.load.further(WRITES);
      disk.heal();
      await bench.until("the alarm ends", async () => (await bench.status(node))?.alarms.length === 0);
      const seen = await bench.returns(node);
      if (!daemon.isRunning) throw new Deviation(`it ended: ${lastLine(daemon.text)}`);
      await bench.stop(node);
      bench.start(node);
      await bench.returns(node);
      return `alarm, handed over; ${seen}`;
    },
  },
  {
    name: "a slow disk under the leader",
    promised: "hands over; no write fails",
    run: async (bench) => {
      const disk = new FailingDisk(bench);
      const leader = await bench.leader();
      await bench.stop(leader);
      disk.start(leader);
      await bench.returns(leader);
      await bench.handOverTo(leader);
      disk.set("sync 300");
      await bench.until("another leads", async () => (await bench.status(leader))?.role === "follower");
      await bench.load.further(WRITES);
      disk.heal();
      const text = /slow_disk .*/.exec(bench.daemon(leader).text)?.[0];
      if (text === undefined) throw new Deviation("it does not say slow_disk");
      await bench.stop(leader);
      bench.start(leader);
      return `${text}; ${await bench.returns(leader)}`;
    },
  },
];

function failsAs(
  name: string,
  what: string,
  who: "leader" | "follower",
  flags: readonly string[] = [],
): Fault {
  return {
    name,
    promised: "ends at once, the others go on; after it equal",
    run: async (bench) => {
      const disk = new FailingDisk(bench);
      const node = await bench.follower();
      await bench.stop(node);
      const daemon = disk.start(node, flags);
      await bench.returns(node);
      if (who === "leader") await bench.handOverTo(node);
      disk.set(what);
      const startMs = performance.now();
      const ending = await daemon.endingWithin(TIMEOUT_MS);
      const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
      if (ending?.signal !== "SIGKILL")
        throw new Deviation(`it did not end itself: ${lastLine(daemon.text)}`);
      const said = lastLine(ending.text);
      if (!/ fatal /.test(said)) throw new Deviation(`it does not say why: ${said}`);
      await bench.load.further(WRITES);
      const again = await disk.start(node, flags).endingWithin(TIMEOUT_MS);
      const isRefused = again !== undefined && / fatal |cannot be read|: /.test(lastLine(again.text));
      if (!isRefused) throw new Deviation(`with the fault still there: ${bench.daemon(node).text}`);
      disk.heal();
      bench.start(node);
      return `ended after ${seconds} s: ${said.slice(0, 90)}; ${await bench.returns(node)}`;
    },
  };
}

/** The disk of a daemon that was started with a library which can make it fail. */
class FailingDisk {
  readonly #bench: Bench;
  readonly #library: string;
  readonly #control: string;

  constructor(bench: Bench) {
    this.#bench = bench;
    this.#library = failingDiskLibrary(bench.directory);
    this.#control = join(bench.directory, "disk-fault");
    rmSync(this.#control, { force: true });
  }

  start(name: string, extra: readonly string[] = []): Daemon {
    const { dir } = this.#bench.member(name);
    const environment = { LD_PRELOAD: this.#library, DISK_FAULT: this.#control, DISK_FAULT_DIR: dir };
    return this.#bench.start(name, { environment, extra });
  }

  set(what: string): void {
    writeFileSync(this.#control, what);
  }

  heal(): void {
    rmSync(this.#control, { force: true });
  }
}
