import type { Address, MessageStream, Network } from "../core/base/seams.ts";
import { Endpoint } from "../core/transport/endpoint.ts";
import { UNPROVEN } from "../core/transport/handshake/keyring.ts";
import { StreamTransport } from "../core/transport/stream-transport.ts";
import type { ClientSystem } from "./calls/links.ts";
import { Client } from "./client.ts";

/**
 * The client of an etcd door. It has no socket, and reaches only its own node, which has this address and holds the other
 * end of the stream. It refuses sharded keys, because etcd's clients rely on one order of revisions.
 */
export function streamClient(
  stream: MessageStream,
  address: Address,
  system: Pick<ClientSystem, "clock" | "timers" | "random" | "crypto">,
): Client {
  const network: Network = {
    onDatagram: (handler) => stream.onMessage((message) => handler(message, address)),
    send: () => {},
    close: () => {},
    receiveBufferBytes: 0,
    local: address,
  };
  const peer = { stream, address, remote: UNPROVEN };
  return new Client(
    { endpoints: [address], onlyEndpoints: true, onlyUnsharded: true },
    {
      ...system,
      network,
      openTransport: (options, services) =>
        new StreamTransport(new Endpoint(options, services), peer, services.handler),
    },
  );
}
