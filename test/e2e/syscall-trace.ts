import { SECTOR_BYTES } from "../../src/node/storage/log/journal-layout.ts";

/** A system call of a node that concerns its socket or its log. */
export type TracedCall =
  | { readonly kind: "received"; readonly datagram: Uint8Array }
  | { readonly kind: "sent"; readonly datagram: Uint8Array }
  /** A write to the journal has returned. `bytes` leaves out the heads of the sectors. */
  | { readonly kind: "written"; readonly descriptor: number; readonly bytes: Uint8Array };

/** The options of strace that `parseTrace` needs. The process and the output file follow them. */
export const STRACE_ARGUMENTS: readonly string[] = [
  "-f",
  "-y",
  "-xx",
  "-s",
  "70000",
  "-e",
  "trace=recvmsg,sendmsg,pwrite64",
];

const SECTOR_HEAD_BYTES = 8;

/** The calls in order. Receives and disk writes count when the call returns, sends when it starts. */
export function parseTrace(text: string): readonly TracedCall[] {
  const begun = new Map<string, string>();
  const calls: TracedCall[] = [];
  for (const line of text.split("\n")) {
    const match = /^(\d+)\s+(.*)$/.exec(line);
    if (match === null) continue;
    const [, thread = "", rest = ""] = match;
    const resumed = /^<\.\.\. \w+ resumed>(.*)$/.exec(rest);
    const isUnfinished = rest.endsWith("<unfinished ...>");
    if (isUnfinished) begun.set(thread, rest);
    const isSend = rest.startsWith("sendmsg(");
    if (isSend) {
      calls.push({ kind: "sent", datagram: quotedBytes(rest, "iov_base=") });
      continue;
    }
    if (isUnfinished) continue;
    const whole = resumed === null ? rest : `${begun.get(thread) ?? ""}${resumed[1] ?? ""}`;
    const call = returnedCall(whole);
    if (call !== undefined) calls.push(call);
  }
  return calls;
}

function returnedCall(whole: string): TracedCall | undefined {
  if (whole.startsWith("recvmsg(")) {
    if (/= -1 \w+/.test(whole)) return undefined;
    const datagram = quotedBytes(whole, "iov_base=");
    return datagram.length === 0 ? undefined : { kind: "received", datagram };
  }
  const [, descriptor = "", path = ""] = /^pwrite64\((\d+)<([^>]*)>/.exec(whole) ?? [];
  if (!Buffer.from(unescaped(path)).toString().endsWith("/log/journal")) return undefined;
  const sectors = quotedBytes(whole, ">, ");
  if (!whole.trimEnd().endsWith(`= ${sectors.length}`)) return undefined;
  const bytes = sectors.filter((_, at) => at % SECTOR_BYTES >= SECTOR_HEAD_BYTES);
  return { kind: "written", descriptor: Number(descriptor), bytes };
}

/** All quoted strings that follow `label`, joined. */
function quotedBytes(text: string, label: string): Uint8Array {
  const parts: number[] = [];
  for (let at = text.indexOf(`${label}"`); at !== -1; at = text.indexOf(`${label}"`, at + 1)) {
    const start = at + label.length + 1;
    parts.push(...unescaped(text.slice(start, text.indexOf('"', start))));
  }
  return Uint8Array.from(parts);
}

/** The bytes of strace's `\xNN` text. */
function unescaped(text: string): Uint8Array {
  return Uint8Array.from(Buffer.from(text.replaceAll("\\x", ""), "hex"));
}
