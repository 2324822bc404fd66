import koffi from "koffi";
import { libc } from "../../../src/system/io/kernel/libc.ts";

const library = koffi.load(null);
const bind = library.func("int bind(int, void *, uint32_t)");
const recv = library.func("long recv(int, void *, size_t, int)");
const close = library.func("int close(int)");
const MSG_DONTWAIT = 0x40;

export const NEEDS_LINUX = { skip: process.platform !== "linux" && "systemd runs only on Linux" };

/** Listens as systemd does. The result returns the messages that have arrived since its last call. */
export function listenAsManager(t: { teardown(action: () => void): unknown }, path: string): () => string[] {
  const descriptor = libc().socket(1, 2, 0);
  t.teardown(() => close(descriptor));
  const address = Buffer.from(`\x01\0${path.replace(/^@/, "\0")}`);
  if (bind(descriptor, address, address.length) < 0) throw new Error(`cannot bind ${path}`);
  const buffer = Buffer.alloc(4096);
  const take = (): string[] => {
    const bytes = recv(descriptor, buffer, buffer.length, MSG_DONTWAIT);
    return bytes < 0 ? [] : [buffer.toString("utf8", 0, bytes), ...take()];
  };
  return take;
}
