import { readFileSync } from "node:fs";
import { SystemCrypto } from "../../../io/system-crypto.ts";
import { parseKeyLog } from "../../daemon/key-log.ts";
import { datagramsOf } from "../../diagnosis/capture.ts";
import { PacketReader } from "../../diagnosis/packet-lines.ts";
import { textIn } from "../../files/text-file.ts";
import type { Command, Run } from "../../program/command.ts";
import type { ExitCode } from "../../program/exit-codes.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { printResult } from "../../program/output.ts";
import { ProgramError, usageError } from "../../program/program-error.ts";

/** `kvadm net decode FILE`. */
export const decodeCommand: Command = {
  usage: "decode <file>",
  describe: "decode packets captured by tcpdump",
  positionals: { file: { type: "string", describe: "the capture" } },
  options: {
    keys: { type: "string", describe: "the file written by kvd start --key-log; needed for encrypted links" },
  },
  examples: [["$0 net decode kvd.pcap --keys n1.secrets", "after tcpdump -i any -w kvd.pcap udp port 7400"]],
  run: decode,
};

async function decode(run: Run): Promise<ExitCode> {
  const capture = read(run.args.text("file"), (bytes) => [...datagramsOf(bytes)]);
  const keys = run.args.optionalText("keys");
  const secrets =
    keys === undefined ? new Map() : read(keys, (bytes) => parseKeyLog(textIn(bytes, "the key log")));
  const reader = new PacketReader(secrets, new SystemCrypto());

  for (const { wallMs, from, to, bytes } of capture) {
    const text = reader.read(bytes, wallMs);
    if (text === undefined) continue;
    printResult(run, {
      kind: "packet",
      json: { wall_ms: wallMs, from, to, bytes: bytes.length, text },
      text: `${new Date(wallMs).toISOString()}  ${from} > ${to}  ${bytes.length}B  ${text}\n`,
    });
  }
  return EXIT_CODES.done;
}

function read<T>(path: string, parse: (bytes: Uint8Array) => T): T {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const message = `cannot read '${path}': ${(error as NodeJS.ErrnoException).code ?? "unknown error"}`;
    throw new ProgramError(message, { exitCode: EXIT_CODES.local, code: "file", cause: error });
  }
  try {
    return parse(bytes);
  } catch (error) {
    throw usageError(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
