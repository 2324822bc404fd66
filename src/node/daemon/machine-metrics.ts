import { existsSync, readFileSync } from "node:fs";
import { availableParallelism, freemem, loadavg, totalmem } from "node:os";
import type { Metrics } from "../../core/base/metrics.ts";
import type { LoopDelays } from "../../system/io/loop-delays.ts";
import type { UdpNetwork } from "../../system/io/udp-network.ts";
import { RECEIVE_BUFFER_BYTES, SEND_BUFFER_BYTES } from "../../system/io/udp-network.ts";
import { ADMIN_DIRECTORY } from "../settings/admin-directory.ts";

/** Machine and process metrics for the daemon's status. Linux reports doubled buffer sizes, so they are halved here. */
export function machineMetrics(network: UdpNetwork, loop: LoopDelays): () => Metrics {
  return () => {
    const { rss, heapUsed } = process.memoryUsage();
    const { user, system } = process.cpuUsage();
    const { sendErrors, socketErrors, sentBytes, receivedBytes } = network.counters;
    return new Map([
      ["receive_buffer_bytes", network.receiveBufferBytes / 2],
      ["receive_buffer_wanted_bytes", RECEIVE_BUFFER_BYTES],
      ["send_buffer_bytes", network.sendBufferBytes / 2],
      ["send_buffer_wanted_bytes", SEND_BUFFER_BYTES],
      ["send_errors", sendErrors + socketErrors],
      ["receive_drops", receiveDrops(network.local.port)],
      ["sent_bytes", sentBytes],
      ["received_bytes", receivedBytes],
      ["process_cpu_ms", (user + system) / 1_000],
      ["process_rss_bytes", rss],
      ["process_heap_bytes", heapUsed],
      ["loop_delay_ms", loop.longestMs],
      ["engine_mended", 1],
      ["admin_directory", Number(existsSync(ADMIN_DIRECTORY))],
      ["host_load", loadavg()[0] ?? 0],
      ["host_processors", availableParallelism()],
      ["host_memory_bytes", totalmem()],
      ["host_memory_free_bytes", freemem()],
    ]);
  };
}

/** Counts datagrams that the kernel dropped because the socket's buffer was full. Only /proc reports them. */
function receiveDrops(port: number): number {
  return ["/proc/net/udp", "/proc/net/udp6"].reduce((sum, path) => {
    // Without IPv6, only one of the files exists.
    return existsSync(path) ? sum + dropsAt(readFileSync(path, "latin1"), port) : sum;
  }, 0);
}

/** Sums the last column of /proc/net/udp for the sockets bound to the port. */
export function dropsAt(table: string, port: number): number {
  const local = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const columns = table.split("\n").map((line) => line.trim().split(/\s+/));
  const own = columns.filter(([, address]) => address?.endsWith(local) === true);
  return own.reduce((sum, row) => sum + Number(row.at(-1)), 0);
}

/** The CPU time that this process has used so far. */
export function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
