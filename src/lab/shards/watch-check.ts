import type { WatchEvent } from "../../client/replies.ts";
import { keyText } from "../../core/kv/key-text.ts";
import { equalData } from "../oracles/equal-data.ts";
import { demand } from "../oracles/violation.ts";
import type { Reference, Version } from "./reference.ts";

/** Checks that one watch delivers each key's changes exactly once and in order. */
export class WatchCheck {
  readonly prefix: string;
  readonly #reference: Reference;
  /** In each group, the watch starts at some point between its invocation and its first event. */
  readonly #called: number;
  #begun: number | undefined;
  /** The position of the last delivered change for each key. */
  readonly #told = new Map<string, number>();

  constructor(prefix: string, reference: Reference) {
    this.prefix = prefix;
    this.#reference = reference;
    this.#called = reference.moment;
  }

  /** The keys with changes that the watch has not yet delivered. */
  get untold(): readonly string[] {
    return this.#reference.keys(this.prefix).filter((key) => this.#owed(key) !== undefined);
  }

  onEvent(event: WatchEvent): void {
    this.#begun ??= this.#reference.moment;
    if (event.kind === "progress") return;
    const key = keyText(event.key);
    const about = (): string =>
      `the ${event.kind} of ${key} at revision ${event.revision}, in a watch of '${this.prefix}'`;
    const version = this.#reference.versionsOf(key).findLast(({ revision }) => revision === event.revision);
    const isReal =
      key.startsWith(this.prefix) &&
      equalData(version?.record, event.kind === "put" ? event.record : undefined);
    demand(version !== undefined && isReal, "a watch delivers only real changes", about);
    demand(this.#reference.isSignedLike(version, event), "a change has its time and author", about);
    demand(version.moment > (this.#told.get(key) ?? this.#called), "a watch delivers nothing twice", about);
    const before = this.#reference.versionsOf(key).findLast(({ moment }) => moment < version.moment)?.record;
    // A group does not retain old records of keys that have moved away.
    const previous = event.previous ?? (this.#reference.hasMovedSince(key, version) ? before : undefined);
    demand(equalData(previous, before), "a watch delivers the right previous record", about);
    const owed = this.#owed(key) ?? version;
    demand(
      owed.moment >= version.moment,
      "a watch misses nothing",
      () => `revision ${owed.revision} is missing before ${about()}`,
    );
    this.#told.set(key, version.moment);
  }

  #owed(key: string): Version | undefined {
    const after = this.#told.get(key) ?? this.#begun ?? Number.POSITIVE_INFINITY;
    return this.#reference.versionsOf(key).find(({ moment }) => moment > after);
  }
}
