import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { freePorts } from "../../../../src/tools/dev/ports.ts";
import { directoryServices } from "../../../../src/tools/migration/deployment/services.ts";
import { Issuer } from "../../../framework/certificates/issuer.ts";
import { EtcdCluster } from "../../../framework/etcd/etcd-cluster.ts";
import { isInstalled } from "../../../framework/processes/processes.ts";
import { endOf, runProgram } from "../../../framework/processes/programs.ts";
import { REPOSITORY } from "../../../framework/repository.ts";
import { until } from "../../../framework/until.ts";

const skip =
  !["etcd", "etcdctl", "openssl"].every((name) => isInstalled(name)) && "needs etcd, etcdctl and openssl";
const WAIT_MS = 180_000;

t.test(
  "a rehearsal names what would go wrong, and leaves nothing behind",
  { skip, timeout: 900_000 },
  async (t) => {
    const dir = mkdtempSync(join(tmpdir(), "kvd-rehearsal-"));
    const at = (name: string) => join(dir, name);
    const issuer = new Issuer(dir);
    await issuer.begin();
    await issuer.issue("own", "own", "IP:127.0.0.1");
    rmSync(at("ca.pem"));
    const etcd = await EtcdCluster.up({ dir, tls: { own: at("own.pem"), authority: at("ca.crt") } });
    t.teardown(async () => {
      const services = directoryServices(at("kvd"));
      await services.stopBackup().then(services.stopNode);
      await etcd.down();
      rmSync(dir, { recursive: true });
    });
    const kvadm = (...words: string[]) => runProgram("kvadm", ["move", ...words], { timeoutMs: WAIT_MS });
    const machine = [at("plan"), `--dir=${at("kvd")}`];
    const setUp = (text: string) => writeFileSync(at("kvd/kvd.yaml"), text);
    const [[port], [taken]] = [await freePorts(1), await freePorts(1, "tcp")];
    t.match(await kvadm("plan", `${etcd.pid(0)}`, `--port=${port}`, `--out=${at("plan")}`), { status: 0 });

    mkdirSync(at("kvd"));
    const other = createServer().listen(taken, "127.0.0.1");
    setUp(`http.listen: 127.0.0.1:${taken}`);
    t.match(
      (await kvadm("run", ...machine, "--dry-run")).stderr,
      `127.0.0.1:${taken} for http.listen: EADDRINUSE`,
    );
    await once(other.close(), "close");

    setUp(`http.listen: 127.0.0.1:${taken}\ntls.allowed_hosts: other.test`);
    t.match(await kvadm("run", ...machine, "--dry-run"), {
      status: 5,
      stderr: /own.pem', etcd lets a client read .*kvd does not .*allowed_hosts.*\n.*--ignore own.pem/,
    });
    t.strictSame(readdirSync(at("kvd")), ["kvd.yaml"]);
    await etcd.kill(0, "SIGTERM");
    t.match(await kvadm("run", ...machine), { status: 5, stderr: /in the last dry run: .*own.pem/ });
    await etcd.startAll();

    setUp("http.listen: off");
    const migrating = spawn(join(REPOSITORY, "bin/kvadm"), ["move", "run", ...machine, "--wait"], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    t.teardown(() => void migrating.kill());
    const ended = endOf(migrating);
    let said = "";
    migrating.stderr.on("data", (piece) => {
      said += piece;
    });
    await until(
      "it says when to stop etcd",
      async () => said.includes("stop etcd") || migrating.exitCode !== null,
      WAIT_MS,
    );
    t.match(said, /matched etcd's responses for 2 kinds of client.*\nall machines are ready/);
    await etcd.kill(0, "SIGTERM");
    t.match(await ended, { status: 0, stdout: /are verified/ });
    t.notMatch(said, "warning");
    t.notMatch(
      readFileSync(at("kvd/kvd.yaml"), "utf8"),
      "advertise",
      "the etcd listener's address follows the node's",
    );

    const looser = etcd.commands[0]?.filter((word) => !/^--(?:trusted-ca-file|client-cert-auth)/.test(word));
    writeFileSync(at("looser"), `${looser?.join(" ")}`);
    t.match(await kvadm("back", ...machine, `--etcd-config=${at("looser")}`), {
      status: 8,
      stderr: /without a certificate, etcd lets a client read/,
    });
    t.notOk(existsSync(join(etcd.dataDir(0), "rehearsal")));
  },
);
