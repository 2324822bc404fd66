import type { Command } from "../../shared/program/command.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { FOLLOWER_OPTIONS } from "../config/follower.ts";

/** `kvcli run --prefix P -- COMMAND`. */
export const runCommand: Command = {
  usage: "run [command..]",
  data: ["command"],
  job: { argument: "command", omittedWith: [] },
  describe: "run a command with the settings of a prefix as environment variables",
  details:
    "The key db/host becomes DB_HOST. The command is restarted when the settings change, and after a delay if it fails. " +
    "kvcli exits with the command's exit code if that is 0, after a signal, or with --once. --timeout limits only the wait for the first settings.",
  positionals: { command: { type: "string", array: true, describe: "the command to run, after --" } },
  options: {
    ...KEY_OPTIONS,
    prefix: { type: "string", describe: "the prefix of the settings, such as app/" },
    once: { type: "boolean", describe: "run the command once, and never restart it" },
    splay: { type: "string", describe: "wait a random time up to this before each restart" },
    "allow-env": {
      type: "string",
      describe: "let settings replace these protected variables, such as NODE_OPTIONS,HTTPS_PROXY",
    },
    ...FOLLOWER_OPTIONS,
  },
  examples: [
    ["$0 run --prefix app/ -- ./serve", "restart the service at each change"],
    ["$0 run --prefix app/ --splay 30s -- ./serve", "spread the restarts of a fleet over 30 seconds"],
    ["$0 run --prefix app/ --once -- ./migrate", "run a job, and return its exit code"],
  ],
  run: async (run) => (await import("../config/service.ts")).runService(run),
};
