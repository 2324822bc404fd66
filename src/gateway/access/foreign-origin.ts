import type { IncomingMessage } from "node:http";
import { HttpError } from "../http/http-error.ts";

/** For every answer. They keep a page of another origin from loading it as a script, a style or an image. */
export const OWN_ORIGIN_ONLY = {
  "X-Content-Type-Options": "nosniff",
  "Cross-Origin-Resource-Policy": "same-origin",
} as const;

/** The files of the console and of `/docs`. They hold no data, and any site may link to them. */
const PAGE_FILE = /^\/(?:|docs(?:\/[^?]*)?|console\/\w+\.(?:js|css|svg))(?:\?|$)/;

/**
 * Refuses requests that a page of another origin makes a browser send. No such page has permission, since there
 * is no CORS here. But a browser asks for that only before it shows an answer: it sends a plain POST anyway,
 * also to a loopback address, and it runs whatever a script element loads.
 *
 * Sec-Fetch-Site is the browser's own verdict, so it holds behind a proxy, too. Browsers send it only over HTTPS and to
 * loopback. Without it, Origin has to match Host.
 */
export function refuseForeignOrigin({ url = "", headers }: Pick<IncomingMessage, "url" | "headers">): void {
  const { origin, host, "sec-fetch-site": site = "none" } = headers;
  if (site === "same-origin" || PAGE_FILE.test(url)) return;
  if (site !== "none") throw forbidden("a page of another origin may not send requests here");
  if (origin === undefined || hostOf(origin) === host) return;
  throw forbidden(
    `a page of ${origin.slice(0, 60)} may not send requests here; ` +
      "if that is a proxy for this node, let it serve HTTPS or pass on the Host header",
  );
}

function forbidden(message: string): HttpError {
  return new HttpError(403, "forbidden", message);
}

function hostOf(origin: string): string | undefined {
  return /^https?:\/\/([^/]+)$/.exec(origin)?.[1];
}
