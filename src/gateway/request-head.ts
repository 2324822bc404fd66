import type { IncomingMessage } from "node:http";
import { badRequest } from "./http-error.ts";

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
