import { libc } from "./libc.ts";

/** Linux constants from socket(2) and unix(7). */
const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;

/** The environment variables that enable service notifications: sd_notify(3), sd_watchdog_enabled(3). */
export interface ManagerEnvironment {
  readonly [name: string]: string | undefined;
}

/** A service manager that expects messages from this process. */
export interface ServiceManager {
  /** The watchdog timeout in ms. Undefined if the watchdog is not enabled for this process. */
  readonly watchdogMs: number | undefined;
  /**
   * Sends one assignment, such as `READY=1`. Never blocks or fails. If the manager is busy, the assignment is sent with
   * the next one.
   */
  notify(assignment: string): void;
}

/** Undefined when no service manager expects messages, because the program was not started as a service. */
export function openSdNotify(environment: ManagerEnvironment, pid: number): ServiceManager | undefined {
  const socket = environment["NOTIFY_SOCKET"];
  if (socket === undefined || socket === "") return undefined;
  return new SdNotify(socket, watchdogMs(environment, pid));
}

function watchdogMs(environment: ManagerEnvironment, pid: number): number | undefined {
  const watched = environment["WATCHDOG_PID"];
  if (watched !== undefined && watched !== `${pid}`) return undefined;
  const micros = Number(environment["WATCHDOG_USEC"] ?? "");
  return Number.isSafeInteger(micros) && micros > 0 ? micros / 1000 : undefined;
}

class SdNotify implements ServiceManager {
  readonly watchdogMs: number | undefined;
  readonly #descriptor = libc().socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  readonly #address: Uint8Array;
  /** The latest undelivered assignment of each variable. */
  readonly #unsent = new Map<string, string>();

  /** A path that begins with `@` names an abstract socket. */
  constructor(path: string, watchdogMs: number | undefined) {
    this.watchdogMs = watchdogMs;
    const family = new Uint8Array(Uint16Array.of(AF_UNIX).buffer);
    this.#address = Buffer.concat([family, Buffer.from(path.replace(/^@/, "\0"))]);
  }

  notify(assignment: string): void {
    this.#unsent.set(assignment.slice(0, assignment.indexOf("=")), assignment.replaceAll("\n", " "));
    const text = Buffer.from([...this.#unsent.values()].join("\n"));
    const to = this.#address;
    if (libc().sendto(this.#descriptor, text, text.length, 0, to, to.length) >= 0) this.#unsent.clear();
  }
}
