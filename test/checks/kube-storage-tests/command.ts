import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join, resolve } from "node:path";
import { GO_ENV } from "../../framework/etcd/go-client.ts";
import { newKvd } from "../../framework/etcd/new-stores.ts";
import {
  CannotRunError,
  inScratchDirectory,
  runCheck,
  TEXT,
  UsageError,
} from "../../framework/long-check.ts";
import { isInstalled, outputOf } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";

const USAGE = `npm run check -- kube-storage-tests [--gopath DIR] [--only PATTERN]

Builds the tests of Kubernetes' packages etcd3 and cacher, and runs them against kvd's etcd API. PATTERN is matched
against names such as "etcd3 TestWatch". The first build takes long, and the machine should be quiet. It needs Go,
and Debian's golang-k8s-apiserver-dev 0.36 with its dependencies, installed or unpacked into a GOPATH.`;

const STORAGE = "k8s.io/apiserver/pkg/storage";
const PACKAGES = ["etcd3", "cacher"];

await runCheck({ usage: USAGE, options: { gopath: TEXT, only: TEXT } }, (options) => {
  const gopath = resolve(options.gopath ?? GO_ENV.GOPATH);
  const sources = join(gopath, "src", STORAGE);
  if (!isInstalled("go") || !existsSync(sources))
    throw new CannotRunError(`skipped: this needs Go, and golang-k8s-apiserver-dev in ${gopath}`);
  const only = new RegExp(options.only ?? "");
  return inScratchDirectory({ name: "kube-storage-tests" }, async (directory) => {
    const overlay = writeOverlay(sources, directory);
    const faults: string[] = [];
    let count = 0;
    for (const name of PACKAGES) {
      console.log(`building ${name}`);
      const program = join(directory, name);
      const flags = ["-c", "-vet=off", "-overlay", overlay, "-o", program];
      await outputOf(["go", "test", ...flags, `${STORAGE}/${name}`], { env: { ...GO_ENV, GOPATH: gopath } });
      const tests = (await outputOf([program, "-test.list=^Test"])).match(/^Test\w+$/gm) ?? [];
      for (const test of tests.filter((one) => only.test(`${name} ${one}`))) {
        const command = [program, `-test.run=^${test}$`, "-test.timeout=15m"] as const;
        const { value: failure, stores } = await withEtcd(directory, (env) =>
          outputOf(command, { cwd: join(sources, name), env }).then(() => undefined, String),
        );
        // Some tests use only a mock, and a few of those fail by chance on a busy machine.
        if (stores === 0) {
          console.log(`${name} ${test} does not use the etcd API`);
          continue;
        }
        console.log(failure === undefined ? `ok ${name} ${test}` : `NOT OK ${name} ${test}\n${failure}`);
        if (failure !== undefined) faults.push(`${name} ${test}`);
        count++;
      }
    }
    if (count === 0) throw new UsageError(`no test that uses the etcd API matches ${options.only}`);
    console.log(`${count - faults.length} of ${count} tests passed`);
    return faults;
  });
});

/** Go lays a changed copy of one file over the sources, and adds kvd.go. */
function writeOverlay(sources: string, directory: string): string {
  const packagePath = join(sources, "etcd3/testserver");
  const [original, changed] = [join(packagePath, "test_server.go"), join(directory, "test_server.go")];
  writeFileSync(changed, readFileSync(original, "utf8").replace(/^func RunEtcd\(/m, "func runEmbeddedEtcd("));
  const adapter = join(REPOSITORY, "test/checks/kube-storage-tests/kvd.go");
  const overlay = join(directory, "overlay.json");
  writeFileSync(
    overlay,
    JSON.stringify({ Replace: { [original]: changed, [join(packagePath, "kvd.go")]: adapter } }),
  );
  return overlay;
}

/** Serves kvd.go while `use` runs. A test may have several stores at a time, and expects each at revision 1. */
async function withEtcd<Value>(
  directory: string,
  use: (env: Record<string, string>) => Promise<Value>,
): Promise<{ readonly value: Value; readonly stores: number }> {
  const lives: Promise<void>[] = [];
  const serve = async (socket: Socket): Promise<void> => {
    const closed = new Promise((done) =>
      socket
        .on("error", () => {})
        .on("close", done)
        .resume(),
    );
    try {
      const store = await newKvd(directory);
      socket.write(`${store.endpoint}\n`);
      await closed.then(store.stop);
    } catch (error) {
      console.log(`a store has failed: ${error}`);
      socket.destroy();
    }
  };
  const server = createServer((socket) => lives.push(serve(socket)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  try {
    const value = await use({ KVD_STORES: `127.0.0.1:${(server.address() as AddressInfo).port}` });
    return { value, stores: lives.length };
  } finally {
    server.close();
    await Promise.all(lives);
  }
}
