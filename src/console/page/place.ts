import { useEffect, useState } from "preact/hooks";
import { escaped, unescaped } from "../bytes-text.ts";

export const VIEWS = ["cluster", "keys", "changes"] as const;

/** The content of the address: a view, and the key or the prefix that it is about. */
export interface Place {
  readonly view: (typeof VIEWS)[number];
  readonly at: Uint8Array | undefined;
}

export function linkTo(view: Place["view"], at?: Uint8Array): string {
  return at === undefined
    ? `#${view}`
    : `#${view}?at=${encodeURIComponent(escaped(at)).replaceAll("%2F", "/")}`;
}

export function usePlace(): Place {
  const [place, setPlace] = useState(currentPlace);
  useEffect(() => {
    const update = (): void => setPlace(currentPlace());
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return place;
}

function currentPlace(): Place {
  const [name, query] = location.hash.slice(1).split("?");
  const at = new URLSearchParams(query).get("at");
  return { view: VIEWS.find((view) => view === name) ?? "cluster", at: at ? unescaped(at) : undefined };
}
