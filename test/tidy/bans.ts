import { partOf, type SourceFile } from "../framework/source-files.ts";
import { lineAt, visibleText } from "./source-text.ts";

export interface Ban {
  readonly name: string;
  readonly pattern: RegExp;
  /** The alternative to suggest. */
  readonly instead: string;
  /** The directories of src/ that may use it. Absent: none. */
  readonly allowedIn?: readonly string[];
  /** The directories of src/ that must not use it. Absent: all except `allowedIn`. */
  readonly bannedIn?: readonly string[];
}

/** The directories that touch the machine. All others get time and randomness through seams. */
const MACHINE = [
  "io",
  "files",
  "certificates",
  "monitor",
  "load",
  "members",
  "backup",
  "migration",
  "dev",
  "processes",
  "process",
  "daemon",
  "diagnosis",
  "cli",
];
/** The console runs in a browser, and polls with its timers. */
const BROWSER = "console";
/** The pure directories: every event is an input, so no microtask may hide an order. */
const PURE = ["base", "paxos", "kv", "transport", "admission", "health"];

export const BANS: readonly Ban[] = [
  {
    // A date that is made from a given time reads no clock.
    name: "Date",
    pattern: /\bDate\s*\.\s*now\b|\bDate\s*\(\s*\)|\bnew\s+Date\b(?!\s*\()/g,
    instead: "take a Clock",
    allowedIn: MACHINE,
  },
  { name: "performance", pattern: /\bperformance\b/g, instead: "take a Clock", allowedIn: MACHINE },
  {
    name: "a timer of Node's own",
    pattern: /\bsetTimeout\b|\bAbortSignal\s*\.\s*timeout\b/g,
    instead: "take io/system-timers.ts: Node runs what is further away than 24.8 days at once",
    allowedIn: ["io", BROWSER],
  },
  {
    name: "a global timer",
    pattern: /\b(?:set|clear)(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/g,
    instead: "take Timers",
    allowedIn: [...MACHINE, BROWSER],
  },
  { name: "Math.random", pattern: /\bMath\s*\.\s*random\b/g, instead: "take a Random", allowedIn: MACHINE },
  {
    name: "process",
    pattern: /(?<![\w.$])process\s*(?:\.|\[)|\bglobalThis\b/g,
    instead: "take what you need as an argument; end through Fatal",
    allowedIn: MACHINE,
  },
  { name: "console", pattern: /\bconsole\s*\./g, instead: "take a Log", allowedIn: ["cli", "dev"] },
  {
    name: "async",
    pattern: /\basync\b|\bawait\b|\bPromise\s*[.<(]/g,
    instead: "make the completion an input",
    bannedIn: PURE,
  },
  { name: "Buffer", pattern: /\bBuffer\b/g, instead: "use Uint8Array and base/bytes.ts", bannedIn: PURE },
  {
    name: "a private getter",
    pattern: /\bget\s+#/g,
    instead: "make it a method: V8 calls such a getter through its runtime, even in optimised code",
    bannedIn: [...PURE, "wire", "storage", "runtime", "recorder", "client", "port"],
  },
  {
    name: "a #private member",
    pattern: /#[a-z]/g,
    instead: "write `private _name`: the recorder has to copy every field of a replica",
    bannedIn: ["paxos"],
  },
  {
    name: "any",
    pattern: /[\w)\]]\??:\s*any\b|\bas\s+any\b|<any\b|\bany\[/g,
    instead: "use unknown and narrow it",
  },
  {
    name: "a comparison with a cluster version",
    pattern: /(?<!=)[<>]=?\s*CLUSTER_\d|\bCLUSTER_\d\w*\s*[<>]/g,
    instead: "name the rule in base/cluster-version.ts, and ask hasRule",
    // The lab's model states the rules independently.
    allowedIn: ["lab"],
  },
  {
    name: "an unchecked name of a metric",
    pattern: /\.figures\s*\.\s*(?:get|has)\(/g,
    instead: "read it with base/metrics.ts",
    allowedIn: ["base"],
  },
  { name: "a default export", pattern: /\bexport\s+default\b|\bas\s+default\b/g, instead: "name the export" },
  { name: "an enum", pattern: /\benum\s+\w+\s*\{/g, instead: "use a union of strings" },
  { name: "a suppressed compiler error", pattern: /@ts-(?:ignore|nocheck)\b/g, instead: "mend the type" },
];

const appliesTo = (ban: Ban, directory: string): boolean =>
  ban.bannedIn !== undefined ? ban.bannedIn.includes(directory) : ban.allowedIn?.includes(directory) !== true;

/** One line per banned name that the file's code uses; strings and comments do not count. */
export function banBreaches(file: SourceFile): readonly string[] {
  const directory = partOf(file.path).part ?? "";
  const code = visibleText(file.text, "code");
  const breaches: string[] = [];
  for (const ban of BANS.filter((candidate) => appliesTo(candidate, directory))) {
    const text = ban.name === "a suppressed compiler error" ? file.text : code;
    for (const match of text.matchAll(ban.pattern)) {
      breaches.push(`${file.path}:${lineAt(text, match.index)} uses ${ban.name}: ${ban.instead}`);
    }
  }
  return breaches;
}

// In two halves, so that this file does not break its own rule.
const UNFINISHED = new RegExp(
  `\\b(?:${["FIX" + "ME", "TO" + "DO", "XX" + "X", "HA" + "CK"].join("|")})\\b`,
  "g",
);

/** One line per mark of unfinished work, including those in comments. */
export function unfinishedMarks(file: SourceFile): readonly string[] {
  return [...file.text.matchAll(UNFINISHED)].map(
    (match) =>
      `${file.path}:${lineAt(file.text, match.index)} says ${match[0]}: do it, or write it into the roadmap`,
  );
}
