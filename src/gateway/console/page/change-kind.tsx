import type { VNode } from "preact";
import type { ShownChange } from "../api.ts";

const TONES = {
  created: "good",
  changed: "advice",
  terminating: "warning",
  deleted: "critical",
  restored: "good",
  unchanged: "neutral",
} as const;

export type Kind = keyof typeof TONES;

export function kindOf({ value, isCreation }: ShownChange): Kind {
  if (value === undefined) return "deleted";
  return isCreation ? "created" : "changed";
}

export function ChangeKind({ kind }: { readonly kind: Kind }): VNode {
  return <span class={`pill kind ${TONES[kind]}`}>{kind}</span>;
}
