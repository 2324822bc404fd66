import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ETCD, GO_ENV } from "../../framework/etcd/go-client.ts";
import { outputOf } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { PYTHON } from "./etcd3gw.ts";
import { AUTHORITY, KvdCluster } from "./kvd-cluster.ts";
import type { Site } from "./site.ts";

/** Runs the lines of Go and of Python in etcd-api.md as they stand. The first writes a key, and the second reads it. */
export async function checkManualClients(site: Site): Promise<void> {
  site.write("put.go", goProgram(linesOf("go")));
  await outputOf(["go", "build", "-o", "put", "put.go"], { cwd: site.directory, env: GO_ENV });
  await KvdCluster.start(site);
  site.write("ca.crt", site.read(AUTHORITY));
  await site.run("apps", "./put");
  site.write("get.py", `import etcd3gw\n${linesOf("python")}`);
  assert.equal(await site.run("apps", PYTHON, "get.py"), "[b'hello']\n");
  site.say("Python has read what Go wrote");
}

function linesOf(language: string): string {
  const page = readFileSync(join(REPOSITORY, "docs/guides/etcd-api.md"), "utf8");
  return (
    page.split(`\`\`\`${language}\n`)[1]?.split("```")[0] ?? assert.fail(`etcd-api.md has no ${language}`)
  );
}

function goProgram(lines: string): string {
  return `package main

import ("context"; "${ETCD}/clientv3"; "${ETCD}/pkg/transport")

func main() {
ctx := context.Background()
${lines}
if err != nil { panic(err) }
}`;
}
