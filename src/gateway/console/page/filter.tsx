import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { escaped, unescaped } from "../bytes-text.ts";
import { KeyField } from "./key-field.tsx";
import { linkTo, type Route } from "./route.ts";

/** A control whose value is stored in the URL under its name. */
export type Field = { readonly name: string; readonly label: string } & (
  | { readonly kind: "text" | "prefix"; readonly example?: string }
  | { readonly kind: "flag" }
  /** The labels by value. The empty value is the default. */
  | { readonly kind: "choice"; readonly choices: Readonly<Record<string, string>> }
);

interface FilterProps {
  readonly route: Route;
  readonly fields: readonly Field[];
  /** Renders the content. Its `key` changes whenever it should be loaded again. `typed` may not be in the URL yet. */
  readonly children: (key: string, typed: Route["settings"]) => ComponentChildren;
}

/** A form above a view. Enter puts its values into the URL, or reloads the view if they are there already. */
export function Filter({ route, fields, children }: FilterProps): VNode {
  const [values, setValues] = useState(route.settings);
  const [reloads, setReloads] = useState(0);
  useEffect(() => setValues(route.settings), [route]);
  const address = linkTo(route.view, undefined, route.settings);
  const show = (wanted: Route["settings"]): void => {
    const next = linkTo(route.view, undefined, wanted);
    if (next === address) setReloads(reloads + 1);
    else location.hash = next;
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    show(values);
  };
  return (
    <>
      <form class="filter" onSubmit={submit}>
        {fields.map((field, index) => (
          <Control
            key={field.name}
            field={field}
            isFirst={index === 0}
            value={values[field.name] ?? ""}
            onValue={(value) => (isTyped(field) ? setValues : show)({ ...values, [field.name]: value })}
          />
        ))}
        <button type="submit" aria-keyshortcuts="r">
          {fields.some(isTyped) ? "Show" : "Reload"}
        </button>
      </form>
      {children(`${address} ${reloads}`, values)}
    </>
  );
}

function isTyped({ kind }: Field): boolean {
  return kind === "text" || kind === "prefix";
}

interface ControlProps {
  readonly field: Field;
  readonly isFirst: boolean;
  readonly value: string;
  readonly onValue: (value: string) => void;
}

function Control({ field, isFirst, value, onValue }: ControlProps): VNode {
  if (field.kind === "flag")
    return (
      <label class="check">
        <input type="checkbox" checked={value !== ""} onChange={() => onValue(value === "" ? "yes" : "")} />
        {field.label}
      </label>
    );
  if (field.kind === "choice")
    return (
      <label>
        <span class="muted">{field.label}</span>
        <select value={value} onChange={(event) => onValue(event.currentTarget.value)}>
          {Object.entries(field.choices).map(([choice, label]) => (
            <option key={choice} value={choice}>
              {label}
            </option>
          ))}
        </select>
      </label>
    );
  const input = { placeholder: field.example, "aria-keyshortcuts": isFirst ? "/" : undefined };
  if (field.kind === "prefix")
    return (
      <KeyField
        label={field.label}
        value={unescaped(value)}
        onValue={(prefix) => onValue(escaped(prefix))}
        input={input}
      />
    );
  return (
    <label class="wide">
      <span class="muted">{field.label}</span>
      <input
        type="text"
        {...input}
        autocapitalize="off"
        value={value}
        onInput={(event) => onValue(event.currentTarget.value)}
      />
    </label>
  );
}
