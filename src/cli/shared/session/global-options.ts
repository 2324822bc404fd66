import type { Options } from "yargs";
import { OUTPUT_FORMATS } from "../program/result.ts";

/** Options shared by all commands that connect to a cluster. */
export const GLOBAL_OPTIONS: Readonly<Record<string, Options>> = {
  endpoints: {
    alias: "E",
    type: "string",
    describe:
      "members to contact first, HOST:PORT[,HOST:PORT...], or an http(s):// URL; or KVD_ENDPOINTS [127.0.0.1:7400]",
  },
  "key-file": {
    type: "string",
    describe: "your key file for an encrypted cluster; or KVD_KEY_FILE [not required for root on a node]",
  },
  "ca-file": {
    type: "string",
    describe: "the CA to trust for an https:// endpoint; or KVD_CA_FILE [the system's]",
  },
  context: {
    type: "string",
    describe: "use the endpoints and key saved by kvadm context add; or KVD_CONTEXT",
  },
  output: {
    alias: "o",
    type: "string",
    choices: OUTPUT_FORMATS,
    describe: "output format; or KVD_OUTPUT",
  },
  timeout: {
    type: "string",
    describe: "stop waiting after this time [most commands: no limit; each request: KVD_TIMEOUT, or 5s]",
  },
  quiet: { alias: "q", type: "boolean", describe: "suppress the result and only set the exit code" },
};
