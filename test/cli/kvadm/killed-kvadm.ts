// `node killed-kvadm.js N ARGUMENTS` runs kvadm, and kills it as soon as its Nth change to the cluster is answered.

import { main } from "../../../src/cli/kvadm-main.ts";
import { Caller } from "../../../src/client/calls/caller.ts";
import { override } from "../../framework/override.ts";

let changesLeft = Number(process.argv.splice(2, 1));

async function count<T>(request: Promise<T>, isChange: boolean | undefined): Promise<T> {
  const reply = await request;
  if (isChange && --changesLeft === 0) process.kill(process.pid, "SIGKILL");
  return reply;
}

override(
  Caller.prototype,
  "ask",
  (ask) =>
    (...args) =>
      count(ask(...args), args[2].changes),
);
// The lease of a command's lock is not one of its steps.
override(
  Caller.prototype,
  "change",
  (change) =>
    (...args) =>
      count(change(...args), !args[0]().kind.startsWith("lease-")),
);
await main();
