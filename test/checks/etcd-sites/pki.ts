import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { HOST, Issuer } from "../../framework/certificates/issuer.ts";

/** Where a machine has all certificates. A site copies those that it wants beside etcd's. */
export const PKI = "/srv/pki";

/** Each client's file `NAME.pem`: its common name, its host and its signer. */
export const CLIENTS = {
  app: ["app", HOST, "ca"],
  root: ["root", HOST, "ca"],
  lost: ["root", HOST, "ca"],
  far: ["root", "far.example.org", "ca"],
  branched: ["app", HOST, "branch"],
  stranger: ["root", HOST, ""],
} as const;

/** Besides the clients: `ca.crt`, `chain.crt` with an intermediate, `clients.crl`, and the servers' certificates. */
export async function issueAll(directory: string): Promise<void> {
  mkdirSync(directory);
  const issuer = new Issuer(directory);
  await issuer.begin();
  writeFileSync(
    issuer.path("chain.crt"),
    readFileSync(issuer.path("ca.crt")) + (await issuer.intermediate("branch")),
  );
  for (const [file, [name, host, signer]] of Object.entries(CLIENTS))
    await issuer.issue(file, name, `DNS:${host}`, signer);
  const hosts = `DNS:${HOST},IP:127.0.0.1,IP:::1,IP:10.0.0.1,IP:10.0.0.2`;
  for (const file of ["server", "renewed"]) await issuer.issue(file, "store", hosts);
  await issuer.issue("branch-server", "store", hosts, "branch");
  renameSync(await issuer.revoke("lost"), issuer.path("clients.crl"));
}
