import { parseKeyLog } from "../../../daemon/key-log.ts";
import { SystemCrypto } from "../../../io/system-crypto.ts";
import { readBytes, textIn } from "../../shared/files/text-file.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { printResult } from "../../shared/program/output.ts";
import { usageError } from "../../shared/program/program-error.ts";
import { datagramsOf } from "../diagnosis/capture.ts";
import { PacketReader } from "../diagnosis/packet-lines.ts";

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
  const capture = await read(run.args.text("file"), (bytes) => [...datagramsOf(bytes)]);
  const keys = run.args.optionalText("keys");
  const secrets =
    keys === undefined ? new Map() : await read(keys, (bytes) => parseKeyLog(textIn(bytes, "the key log")));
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

async function read<T>(path: string, parse: (bytes: Uint8Array) => T): Promise<T> {
  const bytes = await readBytes(path, { name: "a packet capture or a key log", bytesMax: 256 * 1024 * 1024 });
  try {
    return parse(bytes);
  } catch (error) {
    throw usageError(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
