import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ETCD, GO_ENV, SOURCES } from "../../framework/etcd/go-client.ts";
import {
  CannotRunError,
  inScratchDirectory,
  runCheck,
  TEXT,
  UsageError,
  whole,
} from "../../framework/long-check.ts";
import { isInstalled, outputOf } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { Runner } from "./runner.ts";
import { DIFFERENCES, LEFT_OUT, type Reasons, SUITES } from "./suites.ts";

const USAGE = `npm run check -- etcd-go-tests [--only PATTERN] [--lanes 2]

Builds etcd's own integration tests from Debian's sources, and runs those that apply against kvd's etcd API. It
says why it leaves a test out, or why one fails by design. It takes some minutes. Many tests allow only a
second for an answer, so the machine should be quiet. It needs the packages golang-go and
golang-etcd-server-dev.`;

/** The functions of etcd's test cluster that kvd.go replaces. */
const REPLACED =
  /^func (NewClusterV3|\(c \*cluster\) (?:Terminate|waitLeader)|\(m \*member\) (?:Stop|Restart|WaitOK))\(/gm;

interface GoTest {
  readonly suite: string;
  readonly name: string;
}

await runCheck({ usage: USAGE, options: { only: TEXT, lanes: whole(2) } }, ({ only = "", lanes }) => {
  if (!isInstalled("go") || !existsSync(SOURCES))
    throw new CannotRunError("skipped: this needs Debian's golang-go and golang-etcd-server-dev");
  const tests = applicable(allTests().filter(({ name }) => new RegExp(only).test(name)));
  if (tests.length === 0) throw new UsageError(`no test that applies matches ${only}`);
  return inScratchDirectory({ name: "etcd-go-tests" }, async (directory) => {
    await build(directory);
    const faults: string[] = [];
    let passed = 0;
    const waiting = tests.values();
    const runners = Array.from({ length: lanes }, () => new Runner(directory));
    const closeAll = () => Promise.all(runners.map((runner) => runner.close()));
    for (const signal of ["SIGINT", "SIGTERM"])
      process.on(signal, () => closeAll().then(() => process.exit(1)));
    const drain = async (runner: Runner): Promise<void> => {
      for (const { suite, name } of waiting) {
        const failure = await runner.run(join(directory, suite), name);
        const difference = reasonFor(name, DIFFERENCES);
        if (failure === undefined) {
          console.log(`ok ${suite} ${name}`);
          passed++;
        } else if (difference === undefined) {
          console.log(`NOT OK ${suite} ${name}\n${failure}`);
          faults.push(`${suite} ${name}`);
        } else console.log(`fails by design ${suite} ${name}: it ${difference}`);
      }
    };
    await Promise.all(runners.map(drain)).finally(closeAll);
    console.log(`${passed} of ${tests.length} tests passed`);
    return faults;
  });
});

function allTests(): GoTest[] {
  return SUITES.flatMap(({ name: suite, packagePath, files }) =>
    readdirSync(join(SOURCES, packagePath))
      .filter((file) => files.test(file))
      .flatMap(
        (file) => readFileSync(join(SOURCES, packagePath, file), "utf8").match(/(?<=^func )Test\w+/gm) ?? [],
      )
      .map((name) => ({ suite, name })),
  );
}

function applicable(tests: readonly GoTest[]): GoTest[] {
  return tests.filter(({ suite, name }) => {
    const reason = reasonFor(name, LEFT_OUT);
    if (reason !== undefined) console.log(`left out ${suite} ${name}: it ${reason}`);
    return reason === undefined;
  });
}

function reasonFor(name: string, reasons: Reasons): string | undefined {
  return reasons.find(([, names]) => names.test(name))?.[0];
}

/** Go lays changed copies of two files over the installed sources, and adds kvd.go. */
async function build(directory: string): Promise<void> {
  const installed = (file: string): string => join(SOURCES, "integration", file);
  const Replace = { [installed("kvd.go")]: join(REPOSITORY, "test/checks/etcd-go-tests/kvd.go") };
  const change = (file: string, from: RegExp, to: string): void => {
    Replace[installed(file)] = join(directory, file);
    writeFileSync(join(directory, file), readFileSync(installed(file), "utf8").replace(from, to));
  };
  change("cluster.go", REPLACED, "func $1OfEtcd(");
  change("bridge.go", /net\.Dial\("unix"/, 'net.Dial("tcp"');
  const overlay = join(directory, "overlay.json");
  writeFileSync(overlay, JSON.stringify({ Replace }));
  for (const { name, packagePath } of SUITES) {
    console.log(`building ${packagePath}`);
    const flags = ["-c", "-vet=off", "-overlay", overlay, "-o", join(directory, name)];
    await outputOf(["go", "test", ...flags, `${ETCD}/${packagePath}`], { env: GO_ENV });
  }
}
