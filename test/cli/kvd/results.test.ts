import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../../framework/repository.ts";

const KVD = join(REPOSITORY, "bin/kvd");

t.test("kvd prints JSON for -o json, but not for the clients' KVD_OUTPUT", async (t) => {
  const options = {
    cwd: t.testdir(),
    env: { PATH: process.env["PATH"], KVD_OUTPUT: "json" },
    encoding: "utf8",
  } as const;
  const kvd = (line: string) => execFileSync(KVD, line.split(" "), options);
  const json = (line: string) => JSON.parse(kvd(`${line} -o json`));
  t.match(json("init --single --data-dir node"), { kind: "init", outcome: "created" });
  t.match(kvd("init --single --data-dir node --if-missing"), /node: unchanged\n$/);
  t.match(json("move n1=127.0.0.1:7500 --data-dir node"), {
    members: [{ name: "n1", address: "127.0.0.1:7500" }],
  });
  t.match(json("key new private").public_key, /^[0-9a-f]{64}$/);
  t.match(json("--print-config --data-dir node").settings.slice(0, 2), [
    { key: "name", value: null, origin: "default" },
    { key: "data_dir", value: "node", origin: "--data-dir" },
  ]);
});

t.test("a failed start has the priority of an error, but only in the journal", async (t) => {
  const start = '"$0" start --data-dir absent --security plain';
  const script = `: >log; export JOURNAL_STREAM=$(stat -c %d:%i log); ${start} 2>log; ${start}; cat log`;
  const { stdout, stderr } = spawnSync("sh", ["-c", script, KVD], { cwd: t.testdir(), encoding: "utf8" });
  t.match([stdout, stderr], [/^<3>kvd: /m, /^kvd: /m]);
});
