import { execFile } from "node:child_process";
import { readFileSync, statfsSync } from "node:fs";
import {
  arch,
  availableParallelism,
  freemem,
  hostname,
  loadavg,
  release,
  totalmem,
  type,
  uptime,
} from "node:os";
import { VERSION } from "../../core/base/version.ts";
import { diskSpace } from "../../system/io/disk-space.ts";
import { sourceRevision } from "./source-revision.ts";

const SYSCTLS = [
  "net.core.rmem_max",
  "net.core.wmem_max",
  "net.core.rmem_default",
  "net.core.netdev_max_backlog",
  "net.ipv4.ip_local_port_range",
  "net.ipv4.udp_mem",
  "vm.swappiness",
  "vm.dirty_ratio",
  "vm.overcommit_memory",
  "kernel.pid_max",
];
const JOURNAL_LINES = 2_000;
const JOURNAL_MS_MAX = 10_000;
const JOURNAL_BYTES_MAX = 16 * 1024 * 1024;

/** Describes this host in `NAME: VALUE` lines. */
export function hostFacts(directory: string): string {
  const { totalBytes, freeBytes } = diskSpace(directory);
  const fileSystem = statfsSync(directory).type.toString(16);
  const facts: readonly (readonly [string, string])[] = [
    ["kvd", `${VERSION}, ${sourceRevision()}`],
    ["node", `${process.version} (${process.execPath})`],
    ["system", `${type()} ${release()} ${arch()}`],
    ["distribution", /^PRETTY_NAME="?([^"\n]*)/m.exec(fileText("/etc/os-release"))?.[1] ?? "unknown"],
    ["host", hostname()],
    ["processors", `${availableParallelism()}`],
    [
      "load",
      loadavg()
        .map((load) => load.toFixed(2))
        .join(" "),
    ],
    ["memory", `${totalmem()} bytes, ${freemem()} free`],
    ["up", `${Math.floor(uptime())} s`],
    ["clock", new Date().toISOString()],
    ["disk", `${directory}: ${totalBytes} bytes, ${freeBytes} free, file system ${fileSystem}`],
    ...SYSCTLS.map((name) => [name, fileText(`/proc/sys/${name.replaceAll(".", "/")}`).trim()] as const),
  ];
  return facts.map(([name, value]) => `${name}: ${value}\n`).join("");
}

/** The latest journal lines from all kvd services. Rejects if the journal is unreadable. */
export function journalTail(): Promise<string> {
  const units = ["-u", "kvd.service", "-u", "kvd@*.service"];
  const args = [...units, "-n", `${JOURNAL_LINES}`, "--no-pager", "-q", "-o", "short-iso"];
  const options = { timeout: JOURNAL_MS_MAX, maxBuffer: JOURNAL_BYTES_MAX };
  return new Promise((resolve, reject) => {
    execFile("journalctl", args, options, (error, stdout, stderr) => {
      if (error !== null) return reject(new Error(stderr.trim() || error.message));
      if (stdout === "")
        return reject(new Error("the journal has no kvd entries, or this user lacks permission to read it"));
      resolve(stdout);
    });
  });
}

function fileText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "unknown";
  }
}
