import type { ErrorCode } from "../../core/base/errors.ts";

/** A data request to one node. Keys and values are text, encoded as UTF-8. */
export type Question =
  | { readonly kind: "set"; readonly node: string; readonly key: string; readonly value: string }
  | { readonly kind: "get"; readonly node: string; readonly key: string }
  | { readonly kind: "delete"; readonly node: string; readonly key: string };

/** The possible content of a key. */
export type Content = { readonly kind: "value"; readonly value: string } | { readonly kind: "absent" };

/** An expectation about the last response or the leader. */
export type Expectation =
  | { readonly kind: "ok" }
  /** The key's allowed values. Never empty. */
  | { readonly kind: "content"; readonly contents: readonly Content[] }
  /** The request failed with one of these codes. An empty list matches any code. */
  | { readonly kind: "error"; readonly codes: readonly ErrorCode[] }
  | { readonly kind: "leader"; readonly node: string; readonly isLeader: boolean };

/** An action on a single node. */
export type NodeAction = "start" | "fail" | "recover" | "pause" | "resume";

export type Command =
  | Question
  | { readonly kind: NodeAction; readonly node: string }
  /** The leader transfers leadership to this node. */
  | { readonly kind: "failover"; readonly node: string }
  | { readonly kind: "wait"; readonly ms: number }
  /** Disjoint groups. A member in none of them is cut off from all others. */
  | { readonly kind: "partition"; readonly groups: readonly (readonly string[])[] }
  | { readonly kind: "heal" }
  | { readonly kind: "expect"; readonly expectation: Expectation };

export interface Line {
  /** The 1-based line number. */
  readonly number: number;
  readonly command: Command;
}

export interface Script {
  /** The file name to use in messages. */
  readonly file: string;
  readonly lines: readonly Line[];
  /** All nodes in order of appearance in the file. All are members. */
  readonly members: readonly string[];
}

/** A script error. `message` is a single human-readable line. Line and column are 1-based. */
export interface ScriptProblem {
  readonly line: number;
  readonly column: number;
  readonly message: string;
}
