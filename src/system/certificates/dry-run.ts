import type { X509Certificate } from "node:crypto";
import { duplexPair } from "node:stream";
import { connect, createServer, type TLSSocket } from "node:tls";
import { certificatesIn, isSignedBy } from "../io/certificates.ts";
import { anchorOf, Trust } from "./trust.ts";

/**
 * Presents a new certificate to a peer that trusts its CA, in an in-memory TLS handshake. Resolves to the reason if it is
 * rejected. Only a handshake enforces all rules, such as a CA's name and purpose constraints.
 */
export function refusalOf(
  pem: string,
  use: "client" | "server",
  authorities: readonly X509Certificate[],
): Promise<string | undefined> {
  const own = { cert: pem, key: pem };
  const trust = new Trust({ ...own, ca: authorities.join("") });
  const [serverSide, clientSide] = duplexPair();
  return new Promise<string | undefined>((resolve) => {
    const fail = ({ message }: Error): void => resolve(message);
    const judge = ({ authorized, authorizationError }: TLSSocket): void => {
      if (!authorized) resolve(String(authorizationError));
      else
        resolve(
          use === "client" && trust.acceptsUntilMs(certificatesIn(pem)) < Date.now()
            ? "its chain has expired"
            : undefined,
        );
    };
    const server = createServer(trust.serverOptions).on("tlsClientError", fail);
    server.emit("connection", serverSide);
    const client = connect({
      ...own,
      socket: clientSide,
      ca: authorities.map((one) =>
        authorities.some((above) => isSignedBy(one, above)) ? `${one}` : anchorOf(one),
      ),
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    }).on("error", fail);
    server.on("secureConnection", (socket) => {
      socket.on("error", fail);
      judge(use === "client" ? socket : client);
      socket.destroy();
      client.destroy();
    });
  });
}
