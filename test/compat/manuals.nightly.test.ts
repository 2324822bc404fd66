// Runs the examples of released manuals. Never edit an example or its exit code: users have copied it into their scripts.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { parse } from "yaml";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { Host } from "../framework/machines/host.ts";
import {
  backUpAndStop,
  configurePlain,
  done,
  INITIAL_MEMBERS,
  installInitialMembers,
  joins,
  ready,
  restoreOthers,
  secure,
  startPlain,
  stopAll,
} from "../framework/machines/host-steps.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { runExample } from "../framework/simulation/manual-example.ts";
import { until } from "../framework/until.ts";

const ACTIONS = {
  installInitialMembers,
  secure,
  backUpAndStop,
  restoreOthers,
  stopAll,
  configurePlain,
  startPlain,
  installFourth: joins("n4"),
  ready: (host: Host) => ready(host, ...INITIAL_MEMBERS),
};

/** A command from a manual. */
interface Example {
  readonly run: string;
  /** The exit codes that the release gives; 0 by default. */
  readonly exits?: readonly number[];
  /** A shell condition for a command that never ends. Once it holds, the command gets SIGTERM. Its output is in `seen`. */
  readonly until?: string;
}

type Step =
  /** Short for `{ run }`. */
  | string
  | Example
  /** An example that is retried, because its success depends on the cluster's health. */
  | { readonly settles: string }
  /** An example whose exported variables apply to the later steps. */
  | { readonly exports: string }
  /** An example that starts a node. */
  | { readonly starts: string; readonly node: string }
  | { readonly file: string; readonly text: string }
  /** These two are not from a manual, and provide what its text assumes. */
  | { readonly setup: string }
  | { readonly action: keyof typeof ACTIONS };

function fixture<T>(name: string): readonly T[] {
  return parse(readFileSync(join(REPOSITORY, `test/compat/manuals/${name}.yaml`), "utf8"));
}

function interrupted(command: string, condition: string): string {
  return `set -m; PATH=$PWD/stubs:$PATH; : >seen; ${command} >seen &
    trap 'kill -- -$! || true' EXIT
    until ${condition}; do kill -0 $!; sleep 0.2; done
    kill -- -$!; wait $!`;
}

async function check(t: Test, host: Host, { run, exits = [0], until }: Example): Promise<void> {
  const { status, stderr } = await host.run(until === undefined ? run : interrupted(run, until));
  t.ok(exits.includes(status ?? -1), run, { exits, status, stderr });
}

async function keepExports(host: Host, command: string): Promise<void> {
  const { status, stdout, stderr } = await host.run(`${command}\nenv`);
  assert.equal(status, 0, `${command}: ${stderr}`);
  for (const [variable] of stdout.matchAll(/^(?:KVD_\w+|U|CURL_HOME)=.*/gm))
    await done(host, `export ${variable}`);
}

async function follow(t: Test, host: Host, step: Step): Promise<void> {
  if (typeof step === "string") await check(t, host, { run: step });
  else if ("run" in step) await check(t, host, step);
  else if ("settles" in step)
    await until(step.settles, async () => (await host.run(step.settles)).status === 0);
  else if ("exports" in step) await keepExports(host, step.exports);
  else if ("starts" in step) host.start(step.node, step.starts);
  else if ("file" in step) writeFileSync(join(host.work, step.file), step.text, { mode: 0o755 });
  else if ("setup" in step) await done(host, step.setup);
  else await ACTIONS[step.action](host);
}

for (const { title, code } of fixture<{ title: string; code: string }>("library"))
  t.test(`the library example of ${title} still works`, () => runExample(code));

for (const name of ["clients", "encrypted-cluster", "unencrypted-cluster"])
  t.test(`the commands in ${name}.yaml keep their exit codes`, { timeout: 600_000 }, (t) =>
    withDirectory(async (directory) => {
      const host = await Host.open(directory);
      try {
        // `kvadm dev` keeps its cluster there, and must not find that of the developer.
        await done(host, `export TMPDIR=${directory}`);
        mkdirSync(join(host.work, "node_modules"));
        symlinkSync(REPOSITORY, join(host.work, "node_modules/kvd"));
        for (const path of ["bin", "examples", "LICENSE"])
          symlinkSync(join(REPOSITORY, path), join(host.work, path));
        // Later steps depend on earlier ones.
        for (const step of fixture<Step>(name)) if (t.passing()) await follow(t, host, step);
      } finally {
        await host.run(`kvadm dev down -d ${directory}/kvd-dev`);
        await host.close();
      }
    }),
  );
