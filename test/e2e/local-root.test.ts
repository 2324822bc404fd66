import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { readContact } from "../../src/node/settings/contact.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

t.test(
  "whoever can read a member's keys is an admin at every node, until it is removed",
  { timeout: 300_000 },
  async (t) => {
    const directory = tempDirectory(t);
    const cluster = await startCluster(t, { dir: directory, isEncrypted: true });
    const on = (node: string, program: "kvcli" | "kvadm", words: string) =>
      runProgram(program, words.split(" "), {
        timeoutMs: 90_000,
        environment: {
          KVD_SERVER_DATA_DIR: join(directory, node),
          XDG_CONFIG_HOME: directory,
          KVD_TIMEOUT: "60s",
        },
      });
    /** Leads a copy of n3's keys to the address of n1, under a member's name. */
    const copyKeys = (name: string): void => {
      mkdirSync(join(directory, "copy"), { recursive: true });
      cpSync(join(directory, "n3/keys"), join(directory, "copy/keys"));
      const contact = readFileSync(join(directory, "n1/contact"), "utf8");
      writeFileSync(join(directory, "copy/contact"), [name, ...contact.split(" ").slice(1, 4)].join(" "));
    };
    t.match(await on("n2", "kvcli", "put a 1"), { status: 0 });
    t.match(await on("n1", "kvcli", "history a"), { status: 0, stdout: /root@n2/ });
    const named = await on("n1", "kvcli", `get a -E ${cluster.endpoints()[0]}`);
    t.match(
      named,
      { status: 5, stderr: /need a key; omit --endpoints to use this node.s own keys\n$/ },
      "the keys go to no endpoint that was named",
    );
    copyKeys("n1");
    t.match(await on("copy", "kvcli", "get a"), { status: 5 }, "one member's keys are not another's");

    t.match(await on("n3", "kvadm", "member rotate-key n3"), { status: 0 });
    t.match(await on("n3", "kvadm", "cluster rotate-key"), { status: 0 }, "this asks every member");
    copyKeys("n3");
    t.match(await on("copy", "kvcli", "get a"), { status: 0 });
    t.match(await on("n3", "kvadm", "member remove n3"), { status: 2, stderr: /on another member/ });
    const replaced = await on("n3", "kvadm", "member replace n3 n4 127.0.0.1:1 --out -");
    t.match(replaced, { status: 2, stderr: /permissions on this machine end when n3 is removed/ });
    t.strictSame((await on("n3", "kvadm", "member ls")).stdout.match(/^n\d/gm), ["n1", "n2", "n3"]);
    const doctor = await on("n1", "kvadm", `doctor --key-file ${join(directory, "secrets/admin.key")}`);
    t.match(doctor.stdout, /n1.*secrets, which contains the admin key and the CA/);
    await cluster.kill("n3");
    t.match(await on("n3", "kvcli", "put a 2"), { status: 0 }, "the others serve while its node is down");
    const removal = await on("n1", "kvadm", "member remove n3");
    t.match(removal, { status: 0, stderr: /admin's key and the CA/ });
    const commands = removal.stderr.match(/^ {2}kvadm .*\n/gm) ?? [];
    t.equal(commands.length, 4);
    t.match(
      readFileSync(join(REPOSITORY, "docs/guides/members.md"), "utf8"),
      commands.join(" "),
      "the runbook runs them",
    );
    await until(
      "n1 forgets the address of n3",
      async () => readContact(join(directory, "n1"))?.others.length === 1,
    );
    await until(
      "the removed keys are refused",
      async () => (await on("copy", "kvcli", "get a")).status === 5,
    );
    await cluster.kill("n2");
    const renew = `cert renew n1 --timeout 3s --ca ${join(directory, "secrets")}`;
    await until(
      "n1 has stepped down",
      async () => (await on("n1", "kvadm", "member ls --timeout 1s")).status !== 0,
    );
    t.match(await on("n1", "kvadm", renew), { status: 0 }, "root needs no quorum to repair its own node");
    const certificate = () => readFileSync(join(directory, "n1/tls.pem"), "utf8");
    const before = certificate();
    const all = await on("n1", "kvadm", renew.replace(" n1", ""));
    t.match(all, { status: 1, stdout: /^n1 /m, stderr: /^kvadm: n2: / });
    t.not(certificate(), before, "it does not have to name the node");
  },
);
