import { lookup } from "node:dns";
import { isIP, SocketAddress } from "node:net";
import type { Lookup } from "../../core/base/seams.ts";
import { SystemTimers } from "./system-timers.ts";

/** The address families that a socket can send to. */
export type Families = "ipv4" | "ipv6" | "both";

/**
 * The maximum number of concurrent lookups. Each occupies one of Node's four pool threads while it waits for a name server,
 * and disk I/O needs those threads too.
 */
const LOOKUPS_MAX = 2;
/** A lookup that has waited this long for a thread is tried in a child process, for at most `CHILD_MS`. */
const QUEUED_MS = 100;
const CHILD_MS = 2_000;

type Done = Parameters<Lookup>[1];

let running = 0;
const waiting = new Set<() => void>();
/** Callers share a lookup in progress, so that one silent name blocks only one thread. */
const callers = new Map<string, Done[]>();

/** Queries the system resolver (/etc/hosts, then DNS), and preserves its address order. */
export function systemLookup(families: Families): Lookup {
  const family = { ipv4: 4, ipv6: 6, both: 0 }[families];
  return (host, done) => {
    const kind = isIP(host);
    if (kind !== 0) return done([kind === 6 ? usualForm(host) : host]);
    const key = `${family} ${host}`;
    const all = callers.get(key) ?? [];
    if (all.push(done) > 1) return;
    callers.set(key, all);
    (running < LOOKUPS_MAX ? inThread : enqueue)(host, family, (found) => {
      callers.delete(key);
      for (const one of all) one(found);
    });
  };
}

/** Whether a thread waits for the resolver. Node can neither cancel that nor exit before it ends. */
export function isResolving(): boolean {
  return running > 0;
}

function inThread(host: string, family: number, done: Done): void {
  running++;
  const finish: Done = (found) => {
    running--;
    const [next] = waiting;
    next?.();
    done(found);
  };
  try {
    lookup(host, { all: true, family }, (error, found) =>
      finish(error ? [] : found.map(({ address }) => address)),
    );
  } catch {
    // The runtime refuses the name, or may not use the resolver.
    finish([]);
  }
}

/** Names that get no answer must not hold up one that resolves at once. */
function enqueue(host: string, family: number, done: Done): void {
  const timer = new SystemTimers().after(QUEUED_MS, async () => {
    const found = await inChild(host, family).catch(() => []);
    if (found.length > 0 && waiting.delete(start)) done(found);
  });
  const start = (): void => {
    timer.cancel();
    waiting.delete(start);
    inThread(host, family, done);
  };
  waiting.add(start);
}

/** Finds nothing on a system without `getent`. */
async function inChild(host: string, family: number): Promise<readonly string[]> {
  const { execFile } = process.getBuiltinModule("node:child_process");
  const output = await new Promise<string>((resolve) =>
    execFile("getent", ["ahosts", "--", host], { timeout: CHILD_MS }, (_error, stdout) => resolve(stdout)),
  );
  return [...new Set(output.match(/^\S+/gm))].filter((ip) =>
    family === 0 ? isIP(ip) !== 0 : isIP(ip) === family,
  );
}

/** The canonical form used in datagram source addresses. A scoped address, such as fe80::1%eth0, is unchanged. */
function usualForm(host: string): string {
  return host.includes("%") ? host : new SocketAddress({ address: host, family: "ipv6" }).address;
}
