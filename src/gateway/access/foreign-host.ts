import type { IncomingHttpHeaders } from "node:http";
import { badRequest, HttpError } from "../http/http-error.ts";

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
  if (host === undefined) throw badRequest("the header Host is missing; it is needed while http.auth is off");
  const name = nameOf(host);
  if (name === listen || (name !== undefined && LOOPBACK.test(name))) return;
  const why = "no token is needed here (http.auth: off)";
  const names = `localhost, 127.0.0.1, [::1] or ${listen}`;
  const message = `the Host ${host.slice(0, 60)} is not served: ${why}, so a request must name ${names}`;
  throw new HttpError(403, "forbidden", message);
}

/** The host without its port, and without the brackets of an IPv6 address. */
function nameOf(host: string): string | undefined {
  const [, address, name] = /^(?:\[([^[\]]+)\]|([^:[\]]+))(?::\d*)?$/.exec(host.toLowerCase()) ?? [];
  return address ?? name;
}
