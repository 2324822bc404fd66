import type { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { isEtcdError } from "../../../src/system/etcd-protocol/errors.ts";
import type { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { settingsOfVersion } from "../../../src/tools/migration/deployment/verdicts.ts";
import { HOST, Issuer } from "../../framework/certificates/issuer.ts";
import { RANGES } from "../../framework/etcd/rights.ts";
import type { Security } from "./migrating-store.ts";

// A site of etcd: how it checks certificates, its users and roles, and who may come to its port.

export const ROOT_PASSWORD = "root's";
export const ROLES = ["r1", "r2", "équipe"];
const USERS = ["ada", "bo b@x", "cy.1", "admin"];
/** The last one is Latin-1, as the codec gives it. */
const PASSWORDS = [undefined, "", "secret", "with a space ", "x".repeat(72), "żółć", "caf\udce9"];

export interface Identity {
  readonly title: string;
  readonly tls: Security["tls"];
  /** The user that it claims to be. */
  readonly name: string;
  readonly password?: string;
}

export interface Site {
  readonly title: string;
  readonly security: Security;
  readonly isAuthEnabled: boolean;
  /** Without root. A password is undefined if the user may have none. */
  readonly users: ReadonlyMap<string, string | undefined>;
  readonly identities: readonly Identity[];
}

/** The seed chooses how the site checks its clients, so that six seeds in a row try every way. */
export async function drawSite(
  dir: string,
  seed: number,
  random: SeededRandom,
  version: string,
): Promise<Site> {
  const rule = ["required", "unnamed", "optional"][seed % 3] as string;
  const isAuthEnabled = rule === "optional" || seed % 6 < 3 || seed % 12 >= 6;
  const issuer = new Issuer(dir);
  await issuer.begin();
  const own = await issuer.issue("own", "root", `IP:127.0.0.1,DNS:${HOST}`);
  const drawn = USERS.filter((name) => name !== "admin" || random.isLucky(0.3));
  const users = new Map(drawn.map((name) => [name, random.pick(PASSWORDS)]));
  const shown = new Map<string, Omit<Identity, "title">>([
    ["no certificate", { name: "", tls: { ca: own.ca } }],
  ]);
  for (const name of [...USERS, "root", "stranger"])
    shown.set(`CN=${name}`, { name, tls: await issuer.issue(`client${shown.size}`, name) });
  shown.set("no common name", { name: "", tls: await issuer.issue("nameless", "") });
  shown.set("a revoked certificate", { name: "root", tls: await issuer.issue("lost", "root") });
  shown.set("another host's", {
    name: "root",
    tls: await issuer.issue("far", "root", "DNS:far.example.org"),
  });
  shown.set("a self-signed one", { name: "root", tls: await issuer.issue("self", "root", undefined, "") });
  const identities: Identity[] = [...shown].map(([title, one]) => ({ ...one, title }));
  for (const [name, right] of [["root", ROOT_PASSWORD], ...users] as const)
    for (const [index, password] of [right ?? "", right ?? "", `wrong${right}`.slice(0, 72)].entries()) {
      const [title, { tls }] =
        index === 0 ? ["CN=stranger", { tls: shown.get("CN=stranger")?.tls }] : random.pick([...shown]);
      identities.push({ title: `${title} with ${name}:${JSON.stringify(password)}`, tls, name, password });
    }
  const checks = [
    ["trusted-ca-file", "tls-ca", issuer.path("ca.crt")],
    ...(random.isLucky(0.7) ? [["client-crl-file", "tls-crl", await issuer.revoke("lost")]] : []),
    ...(random.isLucky(0.5) ? [["client-cert-allowed-hostname", "tls-allowed-hosts", HOST]] : []),
  ].filter(() => rule !== "optional");
  const file = issuer.path("own.pem");
  const etcdFlags = checks.map(([flag, , value]) => `--${flag}=${value}`);
  const kvdFlags = checks.map(([, flag, value]) => `--${flag}=${value}`);
  etcdFlags.push("--bcrypt-cost=4", `--client-cert-auth=${rule === "required"}`);
  kvdFlags.push(`--tls-cert=${file}`, `--tls-key=${file}`, `--etcd-client-cert=${rule}`);
  kvdFlags.push(`--etcd-trust-authority=${rule !== "optional"}`);
  for (const [setting, value] of Object.entries(settingsOfVersion(version)))
    kvdFlags.push(`--${setting.replaceAll(/[._]/g, "-")}=${value}`);
  const title = [
    `certificates ${rule}`,
    `auth ${isAuthEnabled ? "on" : "off"}`,
    ...checks.slice(1).map(([, flag]) => flag),
  ];
  return {
    title: title.join(", "),
    security: { own: file, etcdFlags, kvdFlags, tls: own },
    isAuthEnabled,
    users,
    identities,
  };
}

/** Gives an empty etcd the site's users, with random roles. */
export async function addUsers(client: GrpcClient, site: Site, random: SeededRandom): Promise<void> {
  await client.call("Auth.UserAdd", { name: "root", password: ROOT_PASSWORD });
  await client.call("Auth.UserGrantRole", { user: "root", role: "root" });
  const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  // Only etcd 3.4 takes the empty key.
  const ranges = [...RANGES, everything, { ...everything, key: new Uint8Array(0) }];
  for (const name of ROLES) {
    await client.call("Auth.RoleAdd", { name });
    for (const keys of ranges.filter(() => random.isLucky(0.3))) {
      const perm = { permType: random.pick(["READ", "WRITE", "READWRITE"] as const), ...keys };
      await client.call("Auth.RoleGrantPermission", { name, perm }).catch((error: unknown) => {
        if (!isEtcdError(error, "invalidAuthManagement")) throw error;
      });
    }
  }
  for (const [name, password] of site.users) {
    await client.call("Auth.UserAdd", { name, password, options: { noPassword: password === undefined } });
    // A user "admin" without the role root stops the migration.
    const root = name === "admin" || random.isLucky(0.1) ? ["root"] : [];
    for (const role of [...ROLES.filter(() => random.isLucky(0.5)), ...root])
      await client.call("Auth.UserGrantRole", { user: name, role });
  }
  if (site.isAuthEnabled) await client.call("Auth.AuthEnable", {});
}
