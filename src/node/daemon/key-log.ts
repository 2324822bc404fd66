import { appendFileSync } from "node:fs";
import { fromHex } from "../../core/base/bytes.ts";

const LINE = /^([0-9a-f]{8}) ([0-9a-f]{64})$/;

/**
 * Appends the connection id and secret of each direction of each encrypted link to a file of mode 0600, for `kvadm
 * net decode`. Anyone who has the file can decrypt these links.
 */
export function keyLogger(path: string): (receiver: number, secret: Uint8Array) => void {
  return (receiver, secret) => {
    appendFileSync(path, `${receiver.toString(16).padStart(8, "0")} ${secret.toHex()}\n`, { mode: 0o600 });
  };
}

/** Returns the secrets by connection id. Throws an Error that names the first invalid line. */
export function parseKeyLog(text: string): ReadonlyMap<number, Uint8Array> {
  const secrets = new Map<number, Uint8Array>();
  for (const [index, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;
    const [, receiver, digits] = LINE.exec(line.trim()) ?? [];
    const secret = fromHex(digits ?? "");
    if (receiver === undefined || secret === undefined)
      throw new Error(`line ${index + 1} is not a link secret; use a file written by kvd start --key-log`);
    secrets.set(Number.parseInt(receiver, 16), secret);
  }
  return secrets;
}
