import { readdir, readFile } from "node:fs/promises";
import { SystemClock } from "../../../system/io/system-clock.ts";
import { type Metric, scalar } from "../../gateway/monitoring/exposition.ts";

/** The door loads this file as it starts. */
const STARTED_SECONDS = new SystemClock().wallMs() / 1000;

/** Prometheus' usual series of a process. They are the door's, since it holds the connections. Most need Linux. */
export async function doorProcessMetrics(): Promise<readonly Metric[]> {
  const [files, limits, status] = await Promise.all([
    readdir("/proc/self/fd").catch(() => undefined),
    readFile("/proc/self/limits", "latin1").catch(() => ""),
    readFile("/proc/self/status", "latin1").catch(() => ""),
  ]);
  const virtualKib = numberAfter("VmSize:", status);
  return [
    scalar("process_start_time_seconds", "when the door started", STARTED_SECONDS),
    scalar("process_open_fds", "open files and sockets of the door", files?.length),
    scalar("process_max_fds", "limit of open files and sockets", numberAfter("Max open files", limits)),
    scalar("process_virtual_memory_bytes", "address space of the door", virtualKib && virtualKib * 1024),
    scalar(
      "process_virtual_memory_max_bytes",
      "limit of the address space",
      numberAfter("Max address space", limits),
    ),
  ];
}

function numberAfter(title: string, text: string): number | undefined {
  const word = new RegExp(`^${title}\\s+(\\d+|unlimited)`, "m").exec(text)?.[1];
  if (word === undefined) return undefined;
  return word === "unlimited" ? 2 ** 64 : Number(word);
}
