import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { openClient } from "../../src/client/open.ts";
import { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { ownEtcdApi } from "../framework/etcd/shared-etcd-api.ts";
import { runProgram } from "../framework/processes/programs.ts";

const bytes = (text: string): Buffer => Buffer.from(text);
const DENIED = { message: "etcdserver: permission denied" };
const STALE = { message: "etcdserver: invalid auth token" };

t.test("the users of an encrypted cluster", { timeout: 600_000 }, async (t) => {
  const { cluster, etcd: admin, client } = await ownEtcdApi(t, { nodes: 2, isEncrypted: true });
  const directory = t.testdir();
  const path = (name: string): string => join(directory, name);
  const other = new GrpcClient(cluster.etcdUrls()[1]!, {
    ca: readFileSync(cluster.certificateFiles!.authority),
  });
  t.teardown(() => other.close());
  const endpoints = cluster
    .list()
    .map(({ endpoint }) => endpoint)
    .join();
  const kvadm = (words: readonly string[], keyFile = cluster.keyFile!) =>
    runProgram("kvadm", [...words, "-E", endpoints, "--key-file", keyFile, "--timeout", "60s"], {
      timeoutMs: 120_000,
    });
  const app = { key: bytes("app/"), rangeEnd: bytes("app0") };
  const put = { key: bytes("app/a") };
  const grant = (permType: "READWRITE" | "WRITE") =>
    admin.call("Auth.RoleGrantPermission", { name: "app", perm: { permType, ...app } });

  await t.test("a token and a new right work at once at another etcd listener", async (t) => {
    await admin.call("Auth.UserAdd", { name: "ada", password: "open sesame" });
    await admin.call("Auth.RoleAdd", { name: "app" });
    await admin.call("Auth.UserGrantRole", { user: "ada", role: "app" });
    const { token } = await admin.call("Auth.Authenticate", { name: "ada", password: "open sesame" });
    await t.rejects(other.call("KV.Put", put, { metadata: { token } }), DENIED);
    await grant("READWRITE");
    await t.resolves(other.call("KV.Put", put, { metadata: { token } }));
    const asAdmin = token.replace(/~.*~/, `~${bytes("admin").toString("base64url")}~`);
    for (const token of [asAdmin, "LwEGzpbOhxGTRsyl.12"])
      await t.rejects(other.call("KV.Put", put, { metadata: { token } }), STALE);
    for (const name of ["ada", "nobody", "#role app"])
      await t.rejects(other.authenticate(name, ""), { message: /authentication failed/ });
  });

  await t.test(
    "a user who loses the right to read loses its watch, and learns no value by writing",
    async (t) => {
      await other.authenticate("ada", "open sesame");
      const watch = () => {
        const stream = other.stream("Watch.Watch");
        stream.send({ createRequest: app });
        return stream[Symbol.asyncIterator]();
      };
      const open = watch();
      t.match((await open.next()).value, { created: true, canceled: false });
      await grant("WRITE");
      await t.rejects(open.next(), { code: "Unavailable" });
      t.match((await watch().next()).value, { canceled: true, cancelReason: /permission denied/ });
      await t.resolves(other.call("KV.Put", put));
      const requestTxn = { success: [{ requestDeleteRange: { ...put, prevKv: true } }] };
      await t.rejects(other.call("KV.Txn", { success: [{ requestTxn }] }), DENIED);
      t.ok((await client.get("app/a")).record);
    },
  );

  await t.test("a new password ends the old tokens", async (t) => {
    await admin.call("Auth.UserChangePassword", { name: "ada", password: "new" });
    await t.resolves(other.call("Auth.Authenticate", { name: "ada", password: "new" }));
    await t.rejects(other.call("KV.Put", put), STALE);
    await t.rejects(other.authenticate("ada", "open sesame"), { message: /authentication failed/ });
  });

  await t.test("nothing opens the cluster, or takes its last admin", async (t) => {
    await t.rejects(admin.call("Auth.AuthDisable", {}), { message: /always authenticates/ });
    await client.changeAccess({ kind: "set-auth", isEnabled: false });
    await t.rejects(other.call("KV.Put", put), { message: /user name is empty/ });
    await t.rejects(admin.call("Auth.UserRevokeRole", { name: "admin", role: "root" }), {
      message: /last admin/,
    });
    t.match(await kvadm(["key", "update", "admin", "--prefix", "a/"]), { status: 8, stderr: /last admin/ });
  });

  await t.test(
    "kvadm gives several prefixes and a password, and an update holds on an open link",
    async (t) => {
      writeFileSync(path("password"), "chosen \r\n", { mode: 0o600 });
      const keyFile = path("shop.key");
      const create = "key create --id shop --prefix a/ --prefix b/ --read c/ --write d/".split(" ");
      t.match(await kvadm([...create, "--password-file", path("password"), "--out", keyFile]), {
        status: 0,
        stderr: /^$/,
      });
      await t.resolves(other.authenticate("shop", "chosen"));
      const password = readFileSync(keyFile, "utf8").trim().slice("shop.".length);
      t.notMatch((await other.call("Auth.Authenticate", { name: "shop", password })).token, password);
      const shop = await openClient({ ...cluster.access, keyFile, timeoutMs: 30_000 });
      t.teardown(() => shop.close());
      const forbidden = { message: /^principal shop (lacks|may access only)/ };
      await Promise.all([shop.put("a/1", ""), shop.put("b/1", ""), shop.get("c/1"), shop.put("d/1", "")]);
      t.equal((await shop.ping()).prefix, undefined, "no single prefix stands for all its keys");
      await t.rejects(shop.put("c/1", ""), forbidden);
      await t.rejects(shop.put("d/1", "", { previous: true }), forbidden);
      await t.rejects(shop.delete("d/1", { ifValue: "guess" }), forbidden);
      const watching = shop
        .watch({ prefix: "b/" })
        [Symbol.asyncIterator]()
        .next()
        .catch((error: unknown) => error);
      t.match(await kvadm(["key", "update", "shop", "--prefix", "c/"]), {
        stdout: /shop +read-write +c\/ .* a password\n/,
      });
      t.match(await watching, forbidden);
      await t.resolves(shop.put("c/1", ""));
      await t.rejects(shop.put("a/1", ""), forbidden);
    },
  );

  await t.test("the role backup makes backups with all users and roles, and changes nothing", async (t) => {
    const keyFile = path("nightly.key");
    await kvadm(["key", "create", "--id", "nightly", "--role", "backup", "--out", keyFile]);
    const run = () => kvadm(["backup", "run", "--to", path("backup")], keyFile);
    t.match(await run(), { status: 0 });
    await admin.call("Auth.RoleAdd", { name: "later" });
    t.match(await run(), { status: 0 });
    const restore = [
      "backup",
      "restore",
      path("backup"),
      "--without-revoked",
      "--out",
      path("restored"),
      "-o",
      "json",
    ];
    t.hasStrict(JSON.parse((await runProgram("kvadm", restore)).stdout), { lacking_principals: 0 });
    const { stdout } = await runProgram("kvadm", ["snapshot", "inspect", path("restored")]);
    t.match(stdout, /principals +6\n/, "four users and two roles");
    await other.authenticate("nightly", readFileSync(keyFile, "utf8").trim());
    await t.resolves(other.call("Maintenance.Snapshot", {}));
    await t.rejects(other.call("KV.Put", put), DENIED);
    await t.rejects(other.call("Auth.UserGrantRole", { user: "nightly", role: "root" }), DENIED);
  });

  await t.test("a restore omits the users whose old passwords it would bring back", async (t) => {
    const at = new Date().toISOString();
    await admin.call("Auth.UserChangePassword", { name: "ada", password: "third" });
    await kvadm(["backup", "run", "--to", path("backup")]);
    const { stderr } = await runProgram("kvadm", [
      "backup",
      "restore",
      path("backup"),
      "--at",
      at,
      "--out",
      path("old"),
      "-q",
    ]);
    t.match(stderr, /warning: omitted .* changed later: ada;/);
  });

  await t.test("a restore omits the users that have lost a permission, also through a role", async (t) => {
    const create = (id: string) => kvadm(["key", "create", "--id", id, "--prefix", "a/", "--prefix", "b/"]);
    for (const id of ["narrowed", "widened", "member"]) await create(id);
    await admin.call("Auth.RoleAdd", { name: "payroll" });
    const range = { key: Buffer.from("pay/"), rangeEnd: Buffer.from("pay0") };
    await admin.call("Auth.RoleGrantPermission", { name: "payroll", perm: { permType: "READ", ...range } });
    await admin.call("Auth.UserGrantRole", { user: "member", role: "payroll" });
    await kvadm(["backup", "run", "--to", path("backup")]);
    const at = new Date().toISOString();
    await kvadm(["key", "update", "narrowed", "--prefix", "a/"]);
    await kvadm(["key", "update", "widened", "--prefix", "a/", "--prefix", "b/", "--prefix", "c/"]);
    await admin.call("Auth.RoleRevokePermission", { role: "payroll", ...range });
    await kvadm(["backup", "run", "--to", path("backup")]);
    const restore = ["backup", "restore", path("backup"), "--at", at, "--out", path("reduced"), "-o", "json"];
    const { revoked_principals } = JSON.parse((await runProgram("kvadm", restore)).stdout);
    t.strictSame(revoked_principals.sort(), ["member", "narrowed"]);
    for (const id of ["narrowed", "widened", "member"]) await kvadm(["key", "revoke", id]);
    await kvadm(["backup", "run", "--to", path("backup")]);
    const files = readdirSync(path("backup"), { recursive: true, encoding: "utf8" });
    const last = files
      .filter((file) => /\d\.json$/.test(file))
      .sort()
      .at(-1);
    writeFileSync(join(path("backup"), last ?? ""), "{");
    t.match(await runProgram("kvadm", [...restore, "--force"]), {
      status: 8,
      stderr: /--no-without-revoked/,
    });
    t.match(await runProgram("kvadm", [...restore, "--force", "--no-without-revoked"]), {
      status: 0,
      stderr: /warning: access that was withdrawn later/,
    });
  });

  await t.test("a change that would leave other access in force is refused", async (t) => {
    const run = (line: string) => kvadm(line.split(" "));
    t.match(await run("key update ada --role none"), { status: 2, stderr: /etcd roles \(app\)/ });
    t.match(await run("key update ada --role none --keep-roles"), { status: 0 });
    t.match(await run("key rotate ada"), { status: 2, stderr: /password, which would stay valid/ });
    t.match(await run("key rotate ada --keep-password"), { status: 0 });
    for (const name of ["nightly", "shop"])
      await t.rejects(admin.call("Auth.UserChangePassword", { name, password: "next" }), {
        message: /has an access key.*kvadm key rotate/,
      });
  });

  await t.test("auth enable reaches etcd's file, and the users without a password are named", async (t) => {
    await t.rejects(admin.call("Auth.AuthEnable", {}), { message: /root user does not exist/ });
    await admin.call("Auth.UserAdd", { name: "root", password: "secret" });
    await admin.call("Auth.UserGrantRole", { user: "root", role: "root" });
    await admin.call("Auth.AuthEnable", {});
    const save = ["snapshot", "save", path("etcd.db"), "--format", "etcd"];
    t.match(await kvadm(save), { status: 8, stderr: /any previous certificate of .*ada/ });
    t.match(await kvadm([...save, "--allow-wider-access"]), {
      status: 0,
      stderr: /will need a certificate: nightly;/,
    });
    t.match(await runProgram("kvadm", ["snapshot", "inspect", path("etcd.db")]), {
      stdout: /authentication is on/,
    });
  });

  const { stdout } = await kvadm(["audit"]);
  t.match(stdout, /admin .*granted the role app write for the prefix/);
  t.match(stdout, /admin .*changed the password of ada\n/);
});
