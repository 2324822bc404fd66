import type { LoadHookSync } from "node:module";

const SOURCES = new URL("../../../src/", import.meta.url).href;

/**
 * A module hook. Only a module itself can assign to a function that it exports, so each module of kvd gets a
 * table of setters for `override` to call.
 */
export const load: LoadHookSync = (url, context, next) => {
  const loaded = next(url, context);
  if (!url.startsWith(SOURCES) || loaded.format !== "module") return loaded;
  const source = String(loaded.source);
  const functions = [...source.matchAll(/^export (?:async )?function\*? (\w+)/gm)];
  const setters = functions.map(([, name]) => `${name}: ($new) => { ${name} = $new; }`);
  return { ...loaded, source: `${source}\nexport const $setters = { ${setters.join(", ")} };` };
};
