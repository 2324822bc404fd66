import { createHash } from "node:crypto";
import { KVCLI } from "../../../src/cli/kvcli.ts";
import { runProgram } from "../../../src/cli/shared/program/program.ts";
import { FakeTerminal } from "../../framework/processes/fake-terminal.ts";
import {
  type Ask,
  type Compared,
  type Done,
  type Fenced,
  keyOf,
  known,
  levelTold,
  refused,
  type Surface,
  type Then,
  type Told,
} from "./ask.ts";
import { type Json, JsonAnswers, jsonLines } from "./json-answers.ts";

const PREFIX = "commands/";
const LEASES = 2_000;
/** The deadline in a request id, the same for each repeat. */
const DEADLINE_MS = Date.now() + 10 * 60_000;

interface Answer {
  readonly status: number;
  readonly lines: readonly Json[];
}

/** `kvcli -o json` in this process, one node after the other. */
export function commandSurface(endpoints: readonly string[]): Surface {
  const commands = new Commands(endpoints);
  return {
    name: "kvcli",
    ask: async (ask) => known(await commands.ask(ask)),
  };
}

class Commands {
  readonly #endpoints: readonly string[];
  readonly #json = new JsonAnswers({
    prefix: PREFIX,
    leases: LEASES,
    changedField: "mod_revision",
    kindField: "change",
    noLease: undefined,
  });
  readonly #revisions = this.#json.revisions;
  #callCount = 0;

  constructor(endpoints: readonly string[]) {
    this.#endpoints = endpoints;
  }

  async ask(ask: Ask): Promise<Told> {
    if (ask.kind === "watch") return this.#watch(ask);
    const answer = await this.#run(this.#wordsOf(ask), this.#fence(ask));
    const [first] = answer.lines;
    if (first !== undefined && "error" in first) return this.#refusal(first["error"] as Json, answer.status);
    const told = this.#told(ask, answer);
    const isNobody = ask.kind === "holder" && told["value"] === undefined;
    const isNo = told["deleted"] === false || told["succeeded"] === false || isNobody;
    if (answer.status !== (isNo ? 1 : 0)) throw new Error(`kvcli ended with ${answer.status}: ${told}`);
    return told;
  }

  #fence({ fence }: Fenced): readonly string[] {
    return fence === undefined ? [] : ["--fence", `${PREFIX}${fence.key}:${this.#revisions.at(fence.made)}`];
  }

  async #run([verb = "", ...words]: readonly string[], more: readonly string[] = []): Promise<Answer> {
    const endpoint = this.#endpoints[this.#callCount++ % this.#endpoints.length] ?? "";
    const terminal = new FakeTerminal();
    const form = ["-o", verb === "range" ? "jsonl" : "json"];
    // Options go after a sub-verb and before `--`.
    const depth = verb === "lease" ? 1 : 0;
    const where = ["--timeout", "30s", "--endpoints", endpoint];
    const argv = [verb, ...words.slice(0, depth), ...form, ...where, ...more];
    const status = await runProgram(KVCLI, [...argv, ...words.slice(depth)], terminal);
    const shown = terminal.stdout.trim() === "" ? terminal.stderr : terminal.stdout;
    return { status, lines: jsonLines(shown) };
  }

  #refusal(error: Json, status: number): Told {
    if (status === 0) throw new Error(`kvcli ended with 0: ${JSON.stringify(error)}`);
    // kvcli finds some bad requests before it sends them.
    return error["code"] === "usage" ? refused("bad_request") : this.#json.refusal(error);
  }

  #wordsOf(ask: Exclude<Ask, { kind: "watch" }>): readonly string[] {
    const key = "key" in ask ? keyOf(PREFIX, ask) : "";
    const ttl = "ttlMs" in ask ? ["--ttl", `${ask.ttlMs}ms`] : [];
    const lease = "lease" in ask ? `${LEASES + (ask.lease ?? 0)}` : "";
    const revision = (number: number | undefined, option: string): readonly string[] =>
      number === undefined ? [] : [option, `${this.#revisions.at(number)}`];
    switch (ask.kind) {
      case "put": {
        const { ifAbsent, ifRevision, previous, keepTtl, name } = ask;
        const options = [
          ...(ifAbsent === undefined ? [] : ["--if-absent"]),
          ...revision(ifRevision, "--if-rev"),
          ...(previous === undefined ? [] : ["--prev"]),
          ...(ask.lease === undefined ? [] : ["--lease", lease]),
          ...ttl,
          ...(keepTtl === undefined ? [] : ["--keep-ttl"]),
          ...(name === undefined ? [] : ["--request-id", requestIdOf(name)]),
        ];
        return ["put", ...options, "--", key, ask.value];
      }
      case "delete":
        return [
          "del",
          ...revision(ask.ifRevision, "--if-rev"),
          ...(ask.previous ? ["--prev"] : []),
          "--",
          key,
        ];
      case "put-all":
        return ["mput", "--", ...ask.entries.map(([key, value]) => `${PREFIX}${key}=${value}`)];
      case "modify":
        return ["rmw", ...ttl, "--prev", "--op", ask.op, `--arg=${ask.argument}`, "--", key];
      case "cas":
        return ["cas", "--prev", key, "--from", ask.expected, "--to", ask.value];
      case "keys":
        return ["ls", PREFIX, "--after", PREFIX + ask.after, "--limit", `${ask.limit}`];
      case "get-at":
        return ["get", ...this.#then(ask), "--", key];
      case "get": {
        const { level, maxStalenessMs } = ask;
        const age = maxStalenessMs === undefined ? [] : ["--max-staleness", `${maxStalenessMs}ms`];
        return ["get", ...(level === undefined ? [] : ["--consistency", level]), ...age, "--", key];
      }
      case "txn":
        return ["txn", "--", this.#txnText(ask)];
      case "range": {
        const interval = [`${PREFIX}${ask.after}\0`, `${PREFIX}~`];
        return ["range", "--limit", `${ask.limit}`, ...this.#then(ask), "--", ...interval];
      }
      case "lines":
        return ["range", ...this.#then(ask), "--", PREFIX, `${PREFIX}~`];
      case "count":
        return ["count", ...this.#then(ask), "--", PREFIX];
      case "dry-run":
        return ["del", "--prefix", PREFIX, "--dry-run"];
      case "delete-range":
        return ["del", "--prefix", PREFIX + ask.prefix, "--expect-count", `${ask.count}`];
      case "grant":
        return ["lease", "grant", "--id", lease, "--", `${ask.ttlMs}ms`];
      case "keep-alive":
      case "show":
      case "revoke":
        return ["lease", ask.kind, "--", lease];
      case "touch":
        return ["touch", "--", key, `${ask.ttlMs}ms`];
      case "history": {
        const limit = ask.limit === undefined ? [] : ["--limit", `${ask.limit}`];
        return ["history", ...limit, ...revision(ask.before, "--before"), "--", key];
      }
      case "holder":
        return ["lock", "--show", "--", PREFIX + ask.lock];
      case "leader":
        return ["elect", PREFIX + ask.lock];
      case "try":
        return ["lock", "--wait", "0", PREFIX + ask.lock, "--", "true"];
    }
  }

  #then({ revision, later = 0 }: Then): readonly string[] {
    return revision === undefined ? [] : ["--rev", `${this.#revisions.at(revision) + later}`];
  }

  #txnText(ask: Extract<Ask, { kind: "txn" }>): string {
    const compares = ask.if.map((compare) => this.#compareText(compare));
    const list = (steps: readonly Done[]): string => steps.map(stepText).join("; ");
    const condition = compares.length === 0 ? "" : `if ${compares.join(" && ")} `;
    return `${condition}then ${list(ask.do)}${ask.else === undefined ? "" : ` else ${list(ask.else)}`}`;
  }

  #compareText(compare: Compared): string {
    const key = PREFIX + compare.key;
    if ("exists" in compare) return `${compare.exists ? "exists" : "absent"}(${key})`;
    if ("value" in compare) return `value(${key})=${compare.value}`;
    return `rev(${key})=${this.#revisions.at(compare.revision)}`;
  }

  #told(ask: Exclude<Ask, { kind: "watch" }>, { lines }: Answer): Told {
    const [shown = {}] = lines;
    switch (ask.kind) {
      case "modify":
      case "cas": {
        const { changed, previous, value } = shown;
        if (changed === true) this.#revisions.take(Number(shown["revision"]));
        return { old: previous && (previous as Json)["value"], new: value, changed };
      }
      case "keys":
        return {
          keys: (shown["keys"] as readonly Json[]).map((key) => this.#json.nameOf(key)),
          more: shown["more"],
        };
      case "delete": {
        const [told = {}] = shown["keys"] as readonly Json[];
        if (told["deleted"] === true) this.#revisions.take(Number(told["revision"]));
        const previous = ask.previous === undefined ? undefined : this.#json.recordOrNull(told["previous"]);
        return { deleted: told["deleted"], previous };
      }
      case "get": {
        const { consistency: level, staleness_ms: age } = shown as Record<string, unknown>;
        const isAgeTold = ask.level === "stale" ? age !== undefined : undefined;
        return {
          ...this.#json.record(shown),
          ends: "ttl_ms" in shown,
          level: levelTold(ask.level, level),
          isAgeTold,
        };
      }
      case "range": {
        const items = lines.map((line) => ({ key: this.#json.nameOf(line), ...this.#json.record(line) }));
        // Lines say nothing of what the limit left out.
        return { items, more: items.length === ask.limit };
      }
      case "show": {
        const keys = (shown["keys"] as readonly Json[]).map((key) => this.#json.nameOf(key));
        const lease = Number(shown["id"]) - LEASES;
        return { lease, ttlMs: shown["ttl_ms"], keys, count: shown["key_count"] };
      }
      case "holder":
        return { value: (shown["holder"] as Json | null)?.["value"], waiters: shown["waiters"] };
      case "leader":
        return { value: (shown["leader"] as Json)["value"] };
      case "history":
        return { changes: lines.map((line) => this.#json.changed(line)) };
      default:
        return this.#json.told(ask, lines);
    }
  }

  /** Runs one command for each revision. Each resumes where the previous one ended. */
  async #watch({ prefix, from, revisions }: Extract<Ask, { kind: "watch" }>): Promise<Told> {
    const changes: Told[] = [];
    let next = this.#revisions.at(from);
    for (let told = 0; told < revisions; told++) {
      const range = ["--prefix", PREFIX + prefix, "--from", `${next}`];
      const { status, lines } = await this.#run(["watch", ...range, "--once", "--prev"]);
      const [first] = lines;
      if (first !== undefined && "error" in first) return this.#refusal(first["error"] as Json, status);
      for (const line of lines) {
        changes.push({
          ...this.#json.changed(line),
          before: this.#json.recordOrNull(line["previous"] ?? null),
        });
        next = Number(line["revision"]) + 1;
      }
    }
    return { changes };
  }
}

function stepText(step: Done): string {
  const key = PREFIX + step.key;
  switch (step.op) {
    case "put":
      return `put ${key} ${step.value}`;
    case "get":
      return `get ${key}`;
    case "delete":
      return `del ${key}`;
    case "delete-range":
      return `del --prefix ${key}`;
  }
}

function requestIdOf(name: string): string {
  const client = createHash("sha256").update(PREFIX).update(name).digest("hex").slice(0, 32);
  return `${client}:1:${DEADLINE_MS}`;
}
