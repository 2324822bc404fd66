import type { Options } from "yargs";
import { usageError } from "../../../core/base/program-error.ts";
import type { Run } from "../../shared/program/command.ts";
import type * as Decoded from "./decoded.ts";

export const SECRETS_OPTION: Readonly<Record<string, Options>> = {
  "show-secrets": {
    type: "boolean",
    describe: "show the data of Kubernetes Secrets, which is masked by default",
  },
};

export const DECODE_OPTIONS: Readonly<Record<string, Options>> = {
  decode: { type: "boolean", describe: "show Kubernetes objects as YAML, and their changes field by field" },
  ...SECRETS_OPTION,
};

/** Undefined without `--decode`. */
export async function decoderOf({ args }: Run): Promise<typeof Decoded | undefined> {
  if (args.flag("decode")) return import("./decoded.ts");
  if (args.flag("show-secrets")) throw usageError("--show-secrets requires --decode");
  return undefined;
}
