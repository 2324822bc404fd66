import { type Ask, known, type Told } from "./ask.ts";
import { Revisions } from "./revisions.ts";

export type Json = Readonly<Record<string, unknown>>;

export const jsonLines = (text: string): readonly Json[] =>
  text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line));

export interface Dialect {
  readonly prefix: string;
  /** Added to the id of each lease. */
  readonly leases: number;
  /** The field with the revision of a record's last change. */
  readonly changedField: string;
  /** The field that says whether a change is a put or a delete. */
  readonly kindField: string;
  /** The value of `lease` in a record that has none. */
  readonly noLease: null | undefined;
}

/** Reads the JSON that kvcli and HTTP have in common. */
export class JsonAnswers {
  readonly revisions = new Revisions();
  readonly #dialect: Dialect;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  nameOf(shown: Json): string {
    return String(shown["key"]).slice(this.#dialect.prefix.length);
  }

  told(ask: Ask, lines: readonly Json[]): Told {
    const [shown = {}] = lines;
    switch (ask.kind) {
      case "put": {
        const revision = this.revisions.take(Number(shown["revision"]));
        const created = this.revisions.numberOf(Number(shown["create_revision"]));
        const previous = ask.previous === undefined ? undefined : this.recordOrNull(shown["previous"]);
        return { revision, created, version: shown["version"], previous };
      }
      case "put-all":
        return { count: shown["count"], revision: this.revisions.take(Number(shown["revision"])) };
      case "get-at":
        return this.record(shown);
      case "txn": {
        const { succeeded, answers } = shown as { succeeded: boolean; answers: readonly Json[] };
        const done = succeeded ? ask.do : (ask.else ?? []);
        if (done.some(({ op }) => op !== "get")) this.revisions.take(Number(shown["revision"]));
        return { succeeded, answers: answers.map((answer) => this.#answer(answer)) };
      }
      case "lines":
        return { items: lines.map((line) => ({ key: this.nameOf(line), ...this.record(line) })) };
      case "count":
      case "dry-run":
        return { count: shown["count"] };
      case "delete-range":
        return { deleted: shown["deleted"], revision: this.revisions.take(Number(shown["revision"])) };
      case "grant":
      case "keep-alive":
        return { lease: Number(shown["id"]) - this.#dialect.leases, ttlMs: shown["ttl_ms"] };
      case "revoke":
        this.revisions.take(Number(shown["revision"]));
        return { deleted: shown["deleted"], more: shown["more"] };
      case "touch":
        return { ttlMs: shown["ttl_ms"] };
      case "try":
        return { got: true };
      default:
        throw new Error(`each surface reads the answer to ${ask.kind} itself`);
    }
  }

  refusal(problem: Json): Told {
    const conflict = problem["conflict"] as Json | undefined;
    const isCount = conflict?.["kind"] === "count";
    return known({
      refused: problem["code"],
      outcome: problem["outcome"],
      retryable: problem["retryable"],
      standsAt:
        conflict === undefined || isCount ? undefined : this.revisions.numberOf(Number(conflict["revision"])),
      count: isCount ? conflict["count"] : undefined,
      tellsOldest: problem["oldest"] === undefined ? undefined : true,
    });
  }

  #answer(answer: Json): Told {
    switch (answer["op"]) {
      case "put": {
        const created = this.revisions.numberOf(Number(answer["create_revision"]));
        return { op: "put", created, version: answer["version"] };
      }
      case "get":
        return { op: "get", record: this.recordOrNull(answer["record"]) };
      default:
        return { op: answer["op"], deleted: answer["deleted"] };
    }
  }

  changed(change: Json): Told {
    const place = {
      change: change[this.#dialect.kindField],
      key: this.nameOf(change),
      revision: this.revisions.numberOf(Number(change["revision"])),
      after: this.revisions.numberOf(Number(change["previous_revision"])),
    };
    if (change[this.#dialect.kindField] === "delete") return place;
    const created = this.revisions.numberOf(Number(change["create_revision"]));
    return { ...place, value: change["value"], version: change["version"], created };
  }

  recordOrNull(shown: unknown): Told | null {
    return shown === null ? null : this.record(shown as Json);
  }

  record(shown: Json): Told {
    const { lease } = shown;
    return known({
      value: shown["value"],
      version: shown["version"],
      created: this.revisions.numberOf(Number(shown["create_revision"])),
      changed: this.revisions.numberOf(Number(shown[this.#dialect.changedField])),
      lease: lease === this.#dialect.noLease ? undefined : Number(lease) - this.#dialect.leases,
    });
  }
}
