import { localError } from "../../core/base/program-error.ts";
import { newKeyPair } from "../../node/settings/cluster-secrets.ts";
import { keyOf } from "../../node/settings/node-keys-text.ts";
import { readOwned } from "../../system/files/owner.ts";
import { createDurably } from "../../system/files/whole-file.ts";
import { readPrivateFile } from "../../system/io/private-file.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import type { Command, Run } from "../shared/program/command.ts";
import type { Result } from "../shared/program/result.ts";
import { differs, findsEarlierFile, ifMissingOption } from "../shared/syntax/if-missing.ts";

/** `kvd key new`: for a private key that must never leave its machine. */
export const nodeKeyCommand: Command = {
  usage: "key",
  describe: "create a node's key pair on its own machine",
  commands: [
    {
      usage: "new <file>",
      describe: "generate a key pair",
      details: "Writes the private key to a new file with mode 0600, and prints the public key.",
      positionals: { file: { type: "string", describe: "for kvd init --node-key" } },
      options: ifMissingOption("the file holds a private key"),
      examples: [
        ["$0 key new n1.private", "pass the public key to kvadm cluster new n1=HOST=PUBLIC-KEY"],
        ["$0 init n1.node --node-key n1.private --data-dir /var/lib/kvd/main", "then, on the same machine"],
      ],
      run: create,
    },
  ],
};

async function create(run: Run): Promise<Result> {
  const path = run.args.text("file");
  if (findsEarlierFile(run, path)) {
    const earlier = keyOf(readOwned(path, readPrivateFile).trim());
    if (earlier === undefined)
      throw differs(`'${path}' was not written by kvd key new; specify another file`);
    return resultOf(new SystemCrypto().keyPair(earlier).publicKey, false);
  }
  const { publicKey, privateKey } = newKeyPair(new SystemRandom());
  try {
    await createDurably(path, `${privateKey.toHex()}\n`);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? "unknown error";
    const message =
      code === "EEXIST"
        ? `'${path}' already exists; specify another file`
        : `cannot write '${path}': ${code}`;
    throw localError("file", message, error);
  }
  return resultOf(publicKey, true);
}

function resultOf(publicKey: Uint8Array, changed: boolean): Result {
  return {
    kind: "node_key",
    json: { public_key: publicKey.toHex(), changed },
    text: `${publicKey.toHex()}\n`,
  };
}
