// A selector or a release names no single object, so its deletion is the last burst: deletions that follow each other
// closely, as those of one command do. An uninstall by Helm begins earlier, with its first write of the release's record.
import { helmRecordOf, helmStatusOf, hookEventsOf, isUninstalled } from "../objects/helm.ts";
import type { ObjectName } from "../objects/names.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import { hasController, isRemade } from "./candidate.ts";
import type { Write } from "./history.ts";
import type { Scope } from "./scope.ts";

/** Deletions that follow each other within this time count as one command. */
export const BURST_MS = 60_000;
/** Helm creates a hook within this time after it has written the record. */
const HOOK_MS = 10_000;

export interface Burst {
  /** Its first write. */
  readonly start: { readonly revision: number; readonly timeMs: number };
  readonly lastMs: number;
  /** Whether an uninstall had begun before the first write that was seen. */
  readonly isCut?: boolean;
  /** Whether an uninstall may have begun earlier. */
  readonly isUnsure?: boolean;
}

/** A deletion begins with the write that marks the object. The key is removed only after its contents. */
export function isAlive(name: ObjectName, value: Uint8Array | undefined): boolean {
  const object = objectIn(value && { value });
  return value !== undefined && !isTerminating(object) && !isUninstalled(name, object);
}

/** Takes the writes, oldest first, and keeps the last burst of a scope. */
export class BurstSearch {
  readonly #scope: Scope;
  #last: Burst | undefined;
  /** The writes of an uninstall to the record. If that is encrypted, any of its updates may be the first of them. */
  #uninstall: Burst | undefined;
  /** An encrypted record hides its status. But if a hook for deletions follows a write, that write was an uninstall's. */
  #follower: "awaited" | "none" | "hook" | "unknown" = "none";

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  get last(): Burst | undefined {
    return this.#last;
  }

  see(name: ObjectName, { revision, time, value, previous }: Write): void {
    const now = { revision, timeMs: time?.getTime() ?? 0 };
    if (this.#scope.release !== undefined && helmRecordOf(name) !== undefined)
      this.#seeRecord(name, now, previous, value);
    else if (previous === undefined) this.#seeCreation(name, now, value);
    else if (isAlive(name, previous) && !isAlive(name, value)) {
      const old = objectIn({ value: previous });
      const isRoutine = isRemade(name, old) || hasController(old) || hookEventsOf(old) !== undefined;
      if (this.#scope.has(name, old) && !isRoutine) this.#seeDeletion(now);
    }
  }

  #seeRecord(name: ObjectName, now: Burst["start"], previous?: Uint8Array, value?: Uint8Array): void {
    if (!this.#scope.has(name, undefined)) {
      // The next hook belongs to that other release.
      if (this.#follower === "awaited") this.#follower = "none";
      return;
    }
    const [was, is] = [previous, value].map((value) => objectIn(value && { value }));
    const [earlier, follower] = [this.#uninstall, this.#follower];
    [this.#uninstall, this.#follower] = [undefined, "none"];
    // An upgrade deletes superseded records, which does not delete the release.
    if (value === undefined && helmStatusOf(name, was) === "deployed") this.#seeDeletion(now);
    if (previous === undefined || value === undefined || (is && !isUninstalled(name, is))) return;
    const goesOn = was ? isUninstalled(name, was) : follower === "hook";
    const first = { start: now, isCut: goesOn, isUnsure: follower === "unknown" };
    this.#uninstall = { ...((goesOn && earlier) || first), lastMs: now.timeMs };
    if (is) this.#seeDeletion(now);
    else this.#follower = "awaited";
  }

  #seeCreation(name: ObjectName, { timeMs }: Burst["start"], value: Uint8Array | undefined): void {
    if (this.#follower !== "awaited" || timeMs - (this.#uninstall?.lastMs ?? 0) > HOOK_MS) return;
    const object = objectIn(value && { value });
    if (isRemade(name, object) || hasController(object)) return;
    const events = hookEventsOf(object);
    if (events === "pre-delete") this.#follower = "hook";
    else this.#follower = (events ?? "pre-delete").includes("pre-delete") ? "unknown" : "none";
  }

  #seeDeletion(now: Burst["start"]): void {
    const open = [this.#uninstall, this.#last].find((one) => one && now.timeMs - one.lastMs <= BURST_MS);
    this.#last = { start: now, ...open, lastMs: now.timeMs };
  }
}
