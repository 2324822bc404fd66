import type { Command } from "../../../shared/program/command.ts";
import { bootstrapCommand } from "./cluster-bootstrap.ts";
import { newCommand } from "./cluster-new.ts";
import { rotateKeyCommand } from "./cluster-rotate-key.ts";
import { secureCommand } from "./cluster-secure.ts";

/** `kvadm cluster`. */
export const clusterCommand: Command = {
  usage: "cluster",
  describe: "bootstrap and secure a cluster",
  commands: [newCommand, bootstrapCommand, secureCommand, rotateKeyCommand],
};
