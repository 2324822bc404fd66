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
    if (count > 1) throw badRequest(`the header ${name} is given twice; it can have only one value`);
  }
  if (!names.includes("host") && httpVersion === "1.1") throw badRequest("the header Host is missing");
}

/** The headers that name an encoding of the body, with the values under which it arrives here as it was meant. */
const UNENCODED = {
  "content-encoding": /^(?:identity)?$/i,
  // Node undoes only `chunked`.
  "transfer-encoding": /^chunked$/i,
  "content-transfer-encoding": /^(?:binary|[78]bit)$/i,
} as const;

/** Throws if the body is a part, an encoding or an envelope of what the sender means. It would be stored as it is. */
export function refuseIndirectBody(headers: IncomingHttpHeaders): void {
  // RFC 9110, 14.5.
  if (headers["content-range"] !== undefined)
    throw badRequest(
      "Content-Range: a value cannot be written in parts; send all of it, without this header",
    );
  for (const [name, unencoded] of Object.entries(UNENCODED)) {
    const encoding = headers[name];
    if (encoding !== undefined && !unencoded.test(`${encoding}`))
      throw unsupported(`the body must not be encoded as ${encoding}; send it as it is`);
  }
  if (/^multipart\/(?:form-data|byteranges)/i.test(headers["content-type"] ?? ""))
    throw unsupported(
      "a multipart body is not taken apart here; send the content itself, as curl --data-binary @FILE does",
    );
}

function unsupported(message: string): HttpError {
  return new HttpError(415, "unsupported_media_type", message);
}
