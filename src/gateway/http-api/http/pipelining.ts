import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";

/** Node emits no `close` for a response that is still queued behind another one when their connection ends. */
export function closeWithConnection(response: EventEmitter, socket: Socket): void {
  const close = (): boolean => response.emit("close");
  socket.setMaxListeners(0).once("close", close);
  response.once("socket", () => socket.off("close", close));
}
