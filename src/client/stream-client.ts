import type { Address, MessageStream } from "../core/base/seams.ts";
import { CallStream } from "./calls/call-stream.ts";
import { Client, type Seams } from "./client.ts";

/**
 * The clients of the front process. They have no socket, and reach only their own node, which has this address and holds
 * the other end of the stream. `unsharded` refuses sharded keys, because etcd's clients rely on one order of revisions.
 * Closing one closes both.
 */
export function streamClients(
  stream: MessageStream,
  address: Address,
  seams: Seams,
): { readonly client: Client; readonly unsharded: Client } {
  const shared = new CallStream(stream, seams);
  const open = (onlyUnsharded: boolean): Client =>
    new Client(
      { endpoints: [address], onlyUnsharded },
      { ...seams, calls: shared.calls(address, { onlyUnsharded }) },
    );
  return { client: open(false), unsharded: open(true) };
}
