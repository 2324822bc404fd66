import { useEffect, useState } from "preact/hooks";
import { escaped, unescaped } from "../bytes-text.ts";
import { mayDiscard } from "./unsaved.ts";

/** These views require admin permissions. */
export const ADMIN_VIEWS = ["load", "audit", "principals"] as const;
export const VIEWS = [
  "kubernetes",
  "cluster",
  "keys",
  "changes",
  "past",
  "space",
  "locks",
  ...ADMIN_VIEWS,
] as const;

/** The parsed URL: a view, and the key or prefix that it shows. */
export interface Route {
  readonly view: (typeof VIEWS)[number];
  readonly at: Uint8Array | undefined;
  /** All non-empty URL parameters, including `at`. */
  readonly settings: Readonly<Record<string, string>>;
}

export function linkTo(view: Route["view"], at?: Uint8Array, settings: Route["settings"] = {}): string {
  const query = Object.entries({ ...settings, ...(at && { at: escaped(at) }) })
    .filter(([, value]) => value !== "")
    .map(
      ([name, value]) => `${name}=${encodeURIComponent(value).replaceAll("%2F", "/").replaceAll("%3A", ":")}`,
    );
  return query.length === 0 ? `#${view}` : `#${view}?${query.sort().join("&")}`;
}

export function useRoute(): Route {
  const [route, setRoute] = useState(currentPlace);
  useEffect(() => {
    let shown = { view: route.view, address: location.href };
    const update = (): void => {
      const next = currentPlace();
      if (next.view === shown.view || mayDiscard()) {
        shown = { view: next.view, address: location.href };
        setRoute(next);
      } else history.pushState(null, "", shown.address);
    };
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return route;
}

function currentPlace(): Route {
  const [name, query] = location.hash.slice(1).split("?");
  const settings = Object.fromEntries([...new URLSearchParams(query)].filter(([, value]) => value !== ""));
  const at = settings["at"] === undefined ? undefined : unescaped(settings["at"]);
  return { view: VIEWS.find((view) => view === name) ?? "cluster", at, settings };
}
