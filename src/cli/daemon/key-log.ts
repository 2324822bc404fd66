import { appendFileSync } from "node:fs";
import { fromHex, toHex } from "../../base/bytes.ts";

const LINE = /^([0-9a-f]{8}) ([0-9a-f]{64})$/;

/**
 * Appends the secret of each direction of each encrypted link to a file of mode 0600, with the connection id that its
 * packets bear: `kvadm net decode` reads captures with it. Anyone who gets the file can read these links.
 */
export function keyLogger(path: string): (receiver: number, secret: Uint8Array) => void {
  return (receiver, secret) => {
    appendFileSync(path, `${receiver.toString(16).padStart(8, "0")} ${toHex(secret)}\n`, { mode: 0o600 });
  };
}

/** Secrets by connection id. Throws an Error that names the line which is none. */
export function parseKeyLog(text: string): ReadonlyMap<number, Uint8Array> {
  const secrets = new Map<number, Uint8Array>();
  for (const [index, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;
    const [, receiver, digits] = LINE.exec(line.trim()) ?? [];
    const secret = fromHex(digits ?? "");
    if (receiver === undefined || secret === undefined)
      throw new Error(`line ${index + 1} is no secret of a link: kvd start --key-log writes them`);
    secrets.set(Number.parseInt(receiver, 16), secret);
  }
  return secrets;
}
