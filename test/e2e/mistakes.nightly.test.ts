// The short form of `npm run check -- mistakes`.

import { spawn } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { obstacle } from "../checks/mistakes/site.ts";
import { endOf } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";

t.test(
  "kvd agrees with real clients after a mistake on all nodes, and the manual's restart and fix are safe",
  { timeout: 600_000, skip: obstacle() },
  async (t) => {
    const check = join(REPOSITORY, "build/test/checks/mistakes/command.js");
    const args = [check, "--only", "unreadable-key", "--on", "all"];
    const { status, stdout, stderr } = await endOf(
      spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] }),
    );
    t.equal(status, 0, `${stdout}${stderr}`);
    t.match(stdout, /after the rolling restart: http fails at n1, etcd fails at n1\n/);
  },
);
