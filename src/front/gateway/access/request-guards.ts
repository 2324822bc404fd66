import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { badRequest, HttpError } from "../http/http-error.ts";

/** Node joins repeated headers into one value, which would mean something different from either. */
const ONCE = ["Host", "Idempotency-Key", "Kvd-Fence"] as const;

/**
 * Throws a 400 for a head that HTTP/1 parsers accept although it is ambiguous: a proxy and this server could read it
 * differently.
 */
export function refuseHead({
  httpVersion,
  rawHeaders,
}: Pick<IncomingMessage, "httpVersion" | "rawHeaders">): void {
  if (httpVersion !== "1.1" && httpVersion !== "1.0")
    throw badRequest(`HTTP/${httpVersion} is not supported; use HTTP/1.1`);
  const names = rawHeaders.filter((_, index) => index % 2 === 0).map((name) => name.toLowerCase());
  for (const name of ONCE) {
    const count = names.filter((one) => one === name.toLowerCase()).length;
    if (count > 1) throw badRequest(`the header ${name} must not be specified more than once`);
  }
  if (!names.includes("host") && httpVersion === "1.1") throw badRequest("the Host header is missing");
}

/** The headers that declare an encoding of the body, each with the values that leave the body unencoded. */
const UNENCODED = {
  "content-encoding": /^(?:identity)?$/i,
  // Node decodes only `chunked`.
  "transfer-encoding": /^chunked$/i,
  "content-transfer-encoding": /^(?:binary|[78]bit)$/i,
} as const;

/** Refuses a partial, encoded or multipart body. It would be stored verbatim, which is not what the sender means. */
export function refuseIndirectBody(headers: IncomingHttpHeaders): void {
  // RFC 9110, 14.5.
  if (headers["content-range"] !== undefined)
    throw badRequest(
      "Content-Range: partial writes are not supported; send the whole value without this header",
    );
  for (const [name, unencoded] of Object.entries(UNENCODED)) {
    const encoding = headers[name];
    if (encoding !== undefined && !unencoded.test(`${encoding}`))
      throw unsupported(`the body must not be encoded as ${encoding}; send it unencoded`);
  }
  if (/^multipart\/(?:form-data|byteranges)/i.test(headers["content-type"] ?? ""))
    throw unsupported(
      "a multipart body is not supported here; send the content itself, as curl --data-binary @FILE does",
    );
}

function unsupported(message: string): HttpError {
  return new HttpError(415, "unsupported_media_type", message);
}

const LOOPBACK = /^(?:localhost|127(?:\.\d{1,3}){3}|::1)$/;

/**
 * Refuses requests for a host name that a listener without tokens does not have. DNS rebinding makes the name
 * of a web page resolve to loopback, so that a browser takes the page and this node for one origin. The name
 * in Host is what gives that away. `listen` is the host that the gateway listens on; undefined when a token
 * is needed anyway.
 */
export function refuseForeignHost({ host }: IncomingHttpHeaders, listen: string | undefined): void {
  if (listen === undefined) return;
  // HTTP/1.0 requests may lack the header, but then they do not name this host either.
  if (host === undefined)
    throw badRequest("the Host header is missing; it is required while http.auth is off");
  const name = nameOf(host);
  if (name === listen || (name !== undefined && LOOPBACK.test(name))) return;
  const why = "no token is required here (http.auth: off)";
  const names = `localhost, 127.0.0.1, [::1] or ${listen}`;
  const message = `the Host ${host.slice(0, 60)} is not served: ${why}, so a request must name ${names}`;
  throw new HttpError(403, "forbidden", message);
}

/** The host without its port, and without the brackets of an IPv6 address. */
function nameOf(host: string): string | undefined {
  const [, address, name] = /^(?:\[([^[\]]+)\]|([^:[\]]+))(?::\d*)?$/.exec(host.toLowerCase()) ?? [];
  return address ?? name;
}

/** Set on every response, to prevent cross-origin pages from loading it as a script, style or image. */
export const OWN_ORIGIN_ONLY = {
  "X-Content-Type-Options": "nosniff",
  "Cross-Origin-Resource-Policy": "same-origin",
} as const;

/** The files of the console and of `/docs`. They hold no data, and any site may link to them. */
const PAGE_FILE = /^\/(?:|docs(?:\/[^?]*)?|console\/\w+\.(?:js|css|svg))(?:\?|$)/;

/**
 * Refuses requests that a page of another origin makes a browser send. No such page has permission, since there is no
 * CORS here. But a browser asks for that only before it shows an answer: it sends a simple POST anyway, also to a
 * loopback address, and it runs whatever a script element loads.
 *
 * Sec-Fetch-Site is the browser's own verdict, so it holds behind a proxy, too. Browsers send it only over HTTPS and to
 * loopback. Without it, Origin has to match Host.
 */
export function refuseForeignOrigin({ url = "", headers }: Pick<IncomingMessage, "url" | "headers">): void {
  const { origin, host, "sec-fetch-site": site = "none" } = headers;
  if (site === "same-origin" || PAGE_FILE.test(url)) return;
  if (site !== "none") throw forbidden("cross-origin requests are not allowed");
  if (origin === undefined || hostOf(origin) === host) return;
  throw forbidden(
    `a page from ${origin.slice(0, 60)} is not allowed to access this node; ` +
      "if that is a proxy for this node, configure it to serve HTTPS or forward the Host header",
  );
}

function forbidden(message: string): HttpError {
  return new HttpError(403, "forbidden", message);
}

function hostOf(origin: string): string | undefined {
  return /^https?:\/\/([^/]+)$/.exec(origin)?.[1];
}
