import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { MARKS } from "../execution.ts";
import { type Filter, NO_FILTER, slotRange } from "../filter.ts";
import type { SessionProps } from "./session.tsx";

/** The filter form. */
export function Filters({ session }: SessionProps): VNode {
  const { filter, timeline, change } = session;
  const { moments, lanes } = timeline.execution;
  const kinds = useMemo(() => [...new Set([...MARKS, ...moments.map(({ kind }) => kind)])].sort(), [moments]);
  const bound = (field: Exclude<keyof Filter, "showsRoutine">) => ({
    "aria-label": field,
    value: filter[field],
    onInput: (event: { readonly currentTarget: { readonly value: string } }) =>
      change({ filter: { ...filter, [field]: event.currentTarget.value } }),
  });
  const choice = (field: "node" | "kind", names: readonly string[]): VNode => (
    <select {...bound(field)}>
      <option value="">any {field}</option>
      {names.map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
    </select>
  );
  return (
    <search>
      {choice(
        "node",
        lanes.map(({ name }) => name),
      )}
      {choice("kind", kinds)}
      <input
        type="text"
        placeholder="slot or 7..9"
        aria-invalid={filter.slot !== "" && slotRange(filter.slot) === undefined}
        {...bound("slot")}
      />
      <input type="text" placeholder="key" autocapitalize="off" aria-keyshortcuts="/" {...bound("key")} />
      <label>
        <input
          type="checkbox"
          checked={filter.showsRoutine}
          onChange={() => change({ filter: { ...filter, showsRoutine: !filter.showsRoutine } })}
        />
        heartbeats
      </label>
      <button type="button" aria-keyshortcuts="x" onClick={() => change({ filter: NO_FILTER })}>
        Clear
      </button>
    </search>
  );
}
