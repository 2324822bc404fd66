import type { LoadHook, ResolveHook } from "node:module";
import { withoutPrivacy } from "../../src/lab/explore/core.ts";

const SOURCES = new URL("../../src/", import.meta.url).href;

/**
 * A module hook. Only a module itself can assign to a function that it exports, so each module of kvd gets a
 * table of setters for `override` to call.
 */
export const load: LoadHook = async (url, context, next) => {
  const loaded = await next(url, context);
  if (!url.startsWith(SOURCES) || loaded.format !== "module") return loaded;
  const isProtocol = /^(?:base|paxos)\//.test(url.slice(SOURCES.length));
  const source = isProtocol ? withoutPrivacy(String(loaded.source)) : String(loaded.source);
  const functions = [...source.matchAll(/^export (?:async )?function\*? (\w+)/gm)];
  const setters = functions.map(([, name]) => `${name}: ($new) => { ${name} = $new; }`);
  return { ...loaded, source: `${source}\nexport const $setters = { ${setters.join(", ")} };` };
};

/**
 * The explorer imports a copy of the protocol without private fields, which no override would reach. It gets the
 * original instead, whose private fields `load` has opened.
 */
export const resolve: ResolveHook = (specifier, context, next) =>
  next(specifier.replace(/^file:.*\/kvlab-core-\w+\//, SOURCES), context);
