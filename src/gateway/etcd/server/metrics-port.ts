import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { Address } from "../../../core/base/seams.ts";
import { type ReportOptions, serveReport } from "./json-gateway.ts";
import { OPENING_MS } from "./limits.ts";
import type { Serves } from "./served-hosts.ts";

/** Opens a second port without TLS, which serves no keys. Rejects with the system's error. */
export async function openMetricsPort(
  { host, port }: Address,
  serves: Serves,
  connectionsMax: number,
  options: ReportOptions,
): Promise<Server> {
  const server = createServer(
    { headersTimeout: OPENING_MS, requestTimeout: OPENING_MS },
    (request, response) => serveReport(request, response, options),
  );
  server.on("connection", (socket) => serves(socket) || socket.destroy());
  server.timeout = OPENING_MS;
  server.maxConnections = connectionsMax;
  await once(server.listen({ host, port }), "listening");
  // An error here, such as running out of file descriptors, affects only the connection being accepted.
  return server.on("error", () => {});
}
