import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { badRequest, HttpError } from "../http/http-error.ts";

/** Node joins repeated headers into one value, which would mean something different from either. */
const ONCE = ["Host", "Idempotency-Key", "Kvd-Fence"] as const;

/**
 * Throws a 400 for ambiguous headers that HTTP/1 parsers accept, because a proxy and this server could interpret them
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

/** Body encoding headers and their identity values. */
const UNENCODED = {
  "content-encoding": /^(?:identity)?$/i,
  // Node decodes only `chunked`.
  "transfer-encoding": /^chunked$/i,
  "content-transfer-encoding": /^(?:binary|[78]bit)$/i,
} as const;

/** Rejects partial, encoded and multipart bodies, which would otherwise be stored verbatim. */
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
 * Validates the Host header on unauthenticated listeners to prevent DNS rebinding, in which a web page's host name
 * resolves to loopback so that the browser treats the page and this node as the same origin. `listen` is the gateway's
 * listen host; undefined if authentication is required.
 */
export function refuseForeignHost(
  { httpVersion, headers: { host } }: Pick<IncomingMessage, "httpVersion" | "headers">,
  listen: string | undefined,
): void {
  if (listen === undefined) return;
  // Browsers do not speak HTTP/1.0, and a site's name has a dot. HAProxy's health check has no Host, and nginx sends the
  // name of its `upstream` block.
  if (host === undefined || (httpVersion === "1.0" && /^[\w-]+$/.test(host))) return;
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

/** Static assets for the console and `/docs`. They contain no data, so any site may link to them. */
const PAGE_FILE = /^\/(?:|docs(?:\/[^?]*)?|console\/\w+\.(?:js|css|svg))(?:\?|$)/;

/**
 * Rejects cross-origin browser requests. Omitting CORS headers only stops a page from reading the response: browsers
 * still send simple POSTs, even to loopback, and execute anything loaded by a script element.
 *
 * Sec-Fetch-Site is set by the browser, so it also works behind a proxy, but it is sent only over HTTPS and to
 * loopback. If it is absent, Origin must match Host.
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
