// A selector or release matches many objects, so its deletion is taken to be the last burst of closely spaced deletes.
// A Helm uninstall starts earlier, with its first write to the release record.

import type { Write } from "../../history/writes.ts";
import { helmRecordOf, helmStatusOf, hookEventsOf, isUninstalled } from "../objects/helm.ts";
import type { ObjectName } from "../objects/names.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import { hasController, isRemade } from "./candidate.ts";
import type { Scope } from "./scope.ts";

/** Maximum gap between deletes attributed to the same command. */
export const BURST_MS = 60_000;
/** Maximum delay between Helm writing the record and creating a hook. */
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

/** Consumes writes, oldest first, and tracks the last burst in a scope. */
export class BurstSearch {
  readonly #scope: Scope;
  #last: Burst | undefined;
  /** An uninstall's writes to the release record. If it is encrypted, any update could be the first. */
  #uninstall: Burst | undefined;
  /** An encrypted record's status is unreadable, but a write followed by a delete hook indicates an uninstall. */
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
