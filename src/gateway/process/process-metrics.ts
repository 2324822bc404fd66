import { readdir, readFile } from "node:fs/promises";
import type { ProcessReport } from "../../node/daemon/gateway-messages.ts";
import { memoryUsage } from "../../system/io/memory-usage.ts";
import { histogram, type Metric, scalar } from "../http-api/monitoring/exposition.ts";

/** Process statistics, available only on Linux. */
export async function kernelMetrics(pid: number | "self") {
  const [files, limits, status] = await Promise.all([
    readdir(`/proc/${pid}/fd`).catch(() => undefined),
    readFile(`/proc/${pid}/limits`, "latin1").catch(() => ""),
    readFile(`/proc/${pid}/status`, "latin1").catch(() => ""),
  ]);
  return {
    files: files?.length,
    filesMax: numberAfter("Max open files", limits),
    virtualBytes: numberAfter("VmSize:", status, 1024),
    virtualBytesMax: numberAfter("Max address space", limits),
    dataBytes: numberAfter("VmData:", status, 1024),
  };
}

function numberAfter(title: string, text: string, unit = 1): number | undefined {
  const word = new RegExp(`^${title}\\s+(\\d+|unlimited)`, "m").exec(text)?.[1];
  if (word === undefined) return undefined;
  return word === "unlimited" ? 2 ** 64 : unit * Number(word);
}

/** The standard Prometheus process metrics for the etcd listener. They describe the gateway, which holds the connections. */
export async function etcdProcessMetrics(): Promise<readonly Metric[]> {
  return usualMetrics("the gateway process", performance.timeOrigin, await kernelMetrics("self"));
}

/** Process metrics for the HTTP API. The standard Node series describe the node; a few more cover the gateway. */
export async function processMetrics(report: ProcessReport): Promise<readonly Metric[]> {
  const [node, gateway] = await Promise.all([kernelMetrics(report.pid), kernelMetrics("self")]);
  const { cpu, memory } = report;
  const { user, system } = process.cpuUsage();
  return [
    ...usualMetrics("the node", report.startedMs, { ...node, files: report.openFiles }),
    scalar("process_cpu_seconds_total", "CPU time of the node", (cpu.user + cpu.system) / 1e6),
    scalar("process_cpu_user_seconds_total", "user CPU time of the node", cpu.user / 1e6),
    scalar("process_cpu_system_seconds_total", "system CPU time of the node", cpu.system / 1e6),
    scalar("process_resident_memory_bytes", "memory used by the node", memory.rss),
    scalar("process_heap_bytes", "data segment of the node", node.dataBytes),
    ...runtimeMetrics(report),
    scalar("kvd_front_cpu_seconds_total", "CPU time of the gateway process", (user + system) / 1e6),
    scalar("kvd_front_resident_memory_bytes", "resident memory of the gateway process", memoryUsage().rss),
    scalar("kvd_front_open_fds", "open file descriptors of the gateway process", gateway.files),
    scalar("kvd_front_max_fds", "file descriptor limit of the gateway process", gateway.filesMax),
  ];
}

function usualMetrics(
  whose: string,
  startedMs: number,
  kernel: Awaited<ReturnType<typeof kernelMetrics>>,
): readonly Metric[] {
  return [
    scalar("process_start_time_seconds", `when ${whose} started`, Math.round(startedMs / 1000)),
    scalar("process_open_fds", `open files and sockets of ${whose}`, kernel.files),
    scalar("process_max_fds", "maximum number of open file descriptors", kernel.filesMax),
    scalar("process_virtual_memory_bytes", `address space of ${whose}`, kernel.virtualBytes),
    scalar("process_virtual_memory_max_bytes", "maximum size of virtual memory", kernel.virtualBytesMax),
  ];
}

const SPACE_METRICS = {
  total: "space_size",
  used: "space_used_size",
  available: "space_available_size",
} as const;

/** Uses prom-client's metric names, which Node dashboards expect. */
function runtimeMetrics({
  memory,
  spaces,
  active,
  lagMs,
  delaysMs,
  collections,
}: ProcessReport): readonly Metric[] {
  const [major = "", minor = "", patch = ""] = process.versions.node.split(".");
  return [
    scalar("nodejs_version_info", "always 1; the labels contain the Node.js version", [
      [{ version: process.version, major, minor, patch }, 1],
    ]),
    scalar("nodejs_heap_size_total_bytes", "JavaScript heap size, in bytes", memory.heapTotal),
    scalar("nodejs_heap_size_used_bytes", "JavaScript heap in use, in bytes", memory.heapUsed),
    scalar("nodejs_external_memory_bytes", "buffer memory used by the node", memory.external),
    ...Object.entries(SPACE_METRICS).map(([name, field]) =>
      scalar(
        `nodejs_heap_space_size_${name}_bytes`,
        `${name} bytes per heap space`,
        spaces.map((space) => [{ space: space.space_name.replace(/_space$/, "") }, space[field]]),
      ),
    ),
    histogram(
      "nodejs_gc_duration_seconds",
      "garbage collections of the node",
      [...collections].map(([kind, durations]) => [{ kind }, durations]),
    ),
    scalar("nodejs_eventloop_lag_seconds", "the node's event loop lag at this scrape", lagMs / 1000),
    ...Object.entries(delaysMs).map(([name, ms]) =>
      scalar(
        `nodejs_eventloop_lag_${name}_seconds`,
        `the node's event loop lag since the last scrape: ${name}`,
        ms / 1000,
      ),
    ),
    ...Object.entries(active).flatMap(([what, types]): Metric[] => [
      scalar(
        `nodejs_active_${what}`,
        `${what} that keep the node's event loop alive, by type`,
        types.map((type) => [{ type }, 1]),
      ),
      // Named like a counter, but the value can decrease.
      {
        ...scalar(`nodejs_active_${what}_total`, `total number of active ${what}`, types.length),
        type: "untyped",
      },
    ]),
  ];
}
