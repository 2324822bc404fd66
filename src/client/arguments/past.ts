import { WALL_MS_MAX } from "../../core/kv/history/event-layout.ts";
import { misuse, shown } from "./misuse.ts";

/** The `at` option in Unix milliseconds, ready to be spread into a request. Mutually exclusive with `others`. */
export function atOf<Options extends { readonly at?: Date }>(
  options: Options,
  ...others: readonly (keyof Options & string)[]
): { readonly atMs?: number } {
  const { at } = options;
  if (at === undefined) return {};
  const other = others.find((name) => options[name] !== undefined);
  if (other !== undefined) throw misuse(`at and ${other} are mutually exclusive`);
  return { atMs: wallMsOf(at, "at") };
}

/** Throws `bad_request` for anything but a valid Date. Out-of-range times are clamped. */
export function wallMsOf(time: Date, name: string): number {
  // `instanceof` fails for a Date from another realm.
  if (typeof time?.getTime !== "function") throw misuse(`${name} is ${shown(time)}; expected a Date`);
  if (Number.isNaN(time.getTime())) throw misuse(`${name} is an invalid Date`);
  return Math.min(Math.max(time.getTime(), 0), WALL_MS_MAX);
}
