// Opens a WebSocket, directly or through the proxy that the environment names, and explains why that has failed.

import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { isIP } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import { getProxyForUrl } from "proxy-from-env";
import { type ClientOptions, WebSocket } from "ws";

const NOT_FOUND =
  "use the URL of a node's HTTP port, which is 7480 by default, or of a proxy with its path prefix; the node needs kvd 0.14.0 or later";
const UNTRUSTED = /^(?:UNABLE_TO_(?:VERIFY|GET)|(?:DEPTH_ZERO_)?SELF_SIGNED)_/;

type Options = Pick<ClientOptions, "ca" | "maxPayload">;

/** Each failure, also one of the proxy, is passed to `onFailure` as a text for the user. */
export function openWebSocket(url: URL, options: Options, onFailure: (problem: string) => void): WebSocket {
  const closed = new AbortController();
  const proxy = proxyFor(url);
  const createConnection = (_: unknown, done: (error: Error | null, socket?: Duplex) => void): void =>
    void tunnel(proxy, url, options, closed.signal).then((socket) => done(null, socket), done);
  const agent = url.protocol === "https:" ? new HttpsAgent() : new HttpAgent();
  if (proxy !== "") Object.assign(agent, { createConnection });
  return new WebSocket(url, { ...options, agent, perMessageDeflate: false })
    .on("unexpected-response", async (_request, response) => onFailure(await refusalText(response)))
    .on("error", (error) => onFailure(errorText(error)))
    .on("close", () => closed.abort());
}

/** Empty if there is none. A proxy could not reach a tunnel on this machine. */
function proxyFor(url: URL): string {
  const proxy = /^(?:localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname) ? "" : getProxyForUrl(url.href);
  // For a variable without a scheme, the library assumes that of the URL, but curl and Go assume http.
  return Object.values(process.env).includes(proxy) ? proxy : proxy.replace(/^https/, "http");
}

/** Node's own agent uses CONNECT only for TLS, and few proxies pass on an upgrade without it. */
async function tunnel(text: string, url: URL, { ca }: Options, signal: AbortSignal): Promise<Duplex> {
  const proxy = URL.parse(text);
  if (proxy === null || !/^https?:$/.test(proxy.protocol))
    throw new Error("the proxy in the environment is not an http:// or https:// URL");
  const isTls = url.protocol === "https:";
  const path = `${url.hostname}:${url.port || (isTls ? 443 : 80)}`;
  const user = Buffer.from(decodeURIComponent(`${proxy.username}:${proxy.password}`)).toString("base64");
  const headers = { Host: path, ...(proxy.username !== "" && { "Proxy-Authorization": `Basic ${user}` }) };
  const socket = await new Promise<Duplex>((resolve, reject) => {
    const fail = (why: string): void => reject(new Error(`the proxy ${proxy.host} has failed: ${why}`));
    (proxy.protocol === "https:" ? httpsRequest : httpRequest)(proxy.origin, {
      method: "CONNECT",
      path,
      headers,
      signal,
      agent: false,
    })
      .on("connect", ({ statusCode, statusMessage }, opened) => {
        if (statusCode === 200) return resolve(opened.setNoDelay());
        opened.destroy();
        fail(`${statusCode} ${statusMessage}`);
      })
      .on("error", ({ message }) => fail(message))
      .end();
  });
  const host = url.hostname.replaceAll(/[[\]]/g, "");
  return isTls ? connectTls({ socket, ca, host, ...(isIP(host) === 0 && { servername: host }) }) : socket;
}

/** A gateway says why in a short problem document. Other servers have only their status. */
async function refusalText(response: IncomingMessage): Promise<string> {
  const { statusCode, statusMessage, headers } = response;
  const status = `${statusCode} ${statusMessage}`;
  if (statusCode === 404) return `${status}: ${NOT_FOUND}`;
  if (headers.location !== undefined) return `${status}: it redirects to ${headers.location}`;
  if (statusCode === 400) return `${status}: does that port need https://?`;
  if (statusCode === 200)
    return `${status}: it is not kvd, or a proxy has not passed on the WebSocket upgrade`;
  if (headers["kvd-request-id"] === undefined) return status;
  try {
    const [chunk] = await response.take(1).toArray();
    return `${status}: ${JSON.parse(chunk).detail}`;
  } catch {
    return status;
  }
}

function errorText({ code = "", message }: NodeJS.ErrnoException): string {
  if (UNTRUSTED.test(code))
    return "its certificate is not from a trusted CA: name the right one with --ca-file, KVD_CA_FILE or the option caFile";
  return code === "EPROTO" ? "it does not use TLS: try http://" : message || code;
}
