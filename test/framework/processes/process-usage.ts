import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";

/** Linux counts the CPU time that it shows in /proc in units of 1/100 s, whatever the kernel's own clock. */
const CPU_TICK_US = 10_000;
/** PF_KTHREAD, in field 9 of /proc/PID/stat. */
const KERNEL_THREAD_FLAG = 0x0020_0000;
/** Places among the numbers of /proc/stat. */
const [IDLE, IO_WAIT, STEAL] = [3, 4, 7];

/** The usage of all threads of a process since it started. */
export interface ProcessUsage {
  readonly cpuUs: number;
  /** Bytes of file pages that it dirtied and storage will have to write, excluding the journal. */
  readonly bytesWritten: number;
}

/** The processes' usage together. Throws when one of them is gone. */
export function usageOf(pids: readonly number[]): ProcessUsage {
  let cpuUs = 0;
  let bytesWritten = 0;
  for (const pid of pids) {
    cpuUs += parseCpuUs(readFileSync(`/proc/${pid}/stat`, "latin1"));
    bytesWritten += parseBytesWritten(readFileSync(`/proc/${pid}/io`, "latin1"));
  }
  return { cpuUs, bytesWritten };
}

/**
 * The bytes that the device of this directory has written, after a sync. NaN if it is no block device. A process's own count
 * can be twice as high, because the kernel charges it a whole folio for one dirty page.
 */
export function deviceBytesWritten(directory: string): number {
  execFileSync("sync", ["--file-system", directory]);
  const device = execFileSync("stat", ["--format=%Hd:%Ld", directory], { encoding: "latin1" }).trim();
  const file = `/sys/dev/block/${device}/stat`;
  return existsSync(file) ? 512 * Number(readFileSync(file, "latin1").trim().split(/\s+/)[6]) : Number.NaN;
}

/** The exact CPU time of one thread. A process's id names its main thread. */
export function threadCpuUs(thread: number): number {
  return Number.parseInt(readFileSync(`/proc/${thread}/schedstat`, "latin1"), 10) / 1000;
}

/** The exact CPU time of a process's living threads, and how often one of them slept and was woken. */
export function activityOf(pid: number): { readonly cpuUs: number; readonly wakeUps: number } {
  const activity = { cpuUs: 0, wakeUps: 0 };
  for (const thread of readdirSync(`/proc/${pid}/task`).map(Number)) {
    activity.cpuUs += threadCpuUs(thread);
    activity.wakeUps += threadWakeUps(thread);
  }
  return activity;
}

export function threadWakeUps(thread: number): number {
  return Number(statusField(thread, "voluntary_ctxt_switches"));
}

/** The sends of datagrams in a process's network namespace. A send that the kernel cuts into packets counts once. */
export function udpSendsOf(pid: number): number {
  return parseUdpSends(readFileSync(`/proc/${pid}/net/snmp`, "latin1"));
}

/** Resident memory: all of it, the part that is not mapped from files, and the most so far. All are 0 for a process that is ending. */
export function memoryOf(
  pid: number | undefined,
): Readonly<Record<"residentMiB" | "anonymousMiB" | "peakMiB", number>> {
  const status = readFileSync(`/proc/${pid}/status`, "latin1");
  const mib = (field: string): number => (statusBytes(status, field) || 0) / 2 ** 20;
  return { residentMiB: mib("VmRSS"), anonymousMiB: mib("RssAnon"), peakMiB: mib("VmHWM") };
}

/** A field of /proc/PID/status, which counts in KiB, in bytes. Source: proc(5). */
export function statusBytes(status: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status)?.[1] ?? Number.NaN) * 1024;
}

/** The processes that a process's main thread has started. */
export function childrenOf(pid: number): readonly number[] {
  return (readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").match(/\d+/g) ?? []).map(Number);
}

function statusField(id: number, field: string): string {
  return (
    new RegExp(`^${field}:\\s+(\\S+)`, "m").exec(readFileSync(`/proc/${id}/status`, "latin1"))?.[1] ?? ""
  );
}

/** CPU time of everything on the machine, idle time not counted. */
export function machineCpuUs(): number {
  return parseMachineCpuUs(readFileSync("/proc/stat", "latin1"));
}

/** The part of that time in which the hypervisor ran other machines. */
export function stolenCpuUs(): number {
  return (machineTicks(readFileSync("/proc/stat", "latin1"))[STEAL] ?? 0) * CPU_TICK_US;
}

/** The time in which cores had nothing to run, whether or not a process waited for the disk. */
export function idleCpuUs(): number {
  const ticks = machineTicks(readFileSync("/proc/stat", "latin1"));
  return ((ticks[IDLE] ?? 0) + (ticks[IO_WAIT] ?? 0)) * CPU_TICK_US;
}

/** CPU time of all visible processes but the kernel's threads. */
export function programsCpuUs(): number {
  let cpuUs = 0;
  for (const name of readdirSync("/proc").filter((entry) => /^\d+$/.test(entry))) {
    try {
      const stat = readFileSync(`/proc/${name}/stat`, "latin1");
      if ((Number(statFields(stat)[6]) & KERNEL_THREAD_FLAG) === 0) cpuUs += parseCpuUs(stat);
    } catch {
      // The process has ended meanwhile.
    }
  }
  return cpuUs;
}

/** The fields from the third on. The program's name before them may itself hold spaces and parentheses. */
function statFields(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** Parses /proc/PID/stat: user and system time. Source: proc(5), fields 14 and 15. */
export function parseCpuUs(stat: string): number {
  const fields = statFields(stat);
  return (Number(fields[11]) + Number(fields[12])) * CPU_TICK_US;
}

/** Parses /proc/PID/io. Source: proc(5). */
export function parseBytesWritten(io: string): number {
  return Number(/^write_bytes: (\d+)$/m.exec(io)?.[1]);
}

/** Parses /proc/net/snmp, which has a line of names and a line of numbers for each protocol. */
export function parseUdpSends(snmp: string): number {
  const [names = [], counts = []] = (snmp.match(/^Udp: .*/gm) ?? []).map((line) => line.split(" "));
  return Number(counts[names.indexOf("OutDatagrams")]);
}

/** Parses /proc/stat: user, nice, system, irq, softirq and steal, but not idle and iowait. Source: proc(5). */
export function parseMachineCpuUs(stat: string): number {
  const [user, nice, system, , , irq, softirq, steal] = machineTicks(stat);
  return (
    [user, nice, system, irq, softirq, steal].reduce<number>((sum, ticks) => sum + (ticks ?? 0), 0) *
    CPU_TICK_US
  );
}

function machineTicks(stat: string): readonly number[] {
  return (stat.split("\n", 1)[0] ?? "").trim().split(/\s+/).slice(1).map(Number);
}
