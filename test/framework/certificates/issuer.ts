import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { certificatesIn } from "../../../src/system/io/certificates.ts";
import { outputOf } from "../processes/processes.ts";

/** A certificate is for this host, unless it names another. */
export const HOST = "app.example.org";

/** An authority that is run with openssl. Each `NAME.pem` holds a certificate and its key. */
export class Issuer {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  path(name: string): string {
    return join(this.#dir, name);
  }

  async begin(): Promise<void> {
    writeFileSync(
      this.path("ca.crt"),
      certificatesIn(`${await this.#request("ca", "authority", [])}`).join(""),
    );
    writeFileSync(this.path("index"), "");
    const settings = `database=${this.path("index")}\ndefault_md=sha256\ndefault_crl_days=9`;
    writeFileSync(this.path("ca.cnf"), `[ca]\ndefault_ca=own\n[own]\n${settings}\n`);
  }

  /** Returns the certificate of a further authority, which the first one signs. */
  async intermediate(file: string): Promise<string> {
    return certificatesIn(`${await this.#request(file, file, ["-CA", this.path("ca.pem")])}`).join("");
  }

  /** Without a `signer`, it is self-signed. */
  async issue(file: string, name: string, hosts = `DNS:${HOST}`, signer = "ca") {
    const pem = await this.#request(file, name, [
      ...(signer ? ["-CA", this.path(`${signer}.pem`)] : []),
      ...["-addext", "basicConstraints=CA:FALSE", "-addext", `subjectAltName=${hosts}`],
    ]);
    return { ca: readFileSync(this.path("ca.crt")), cert: pem, key: pem };
  }

  /** Returns the path of the list. */
  async revoke(file: string): Promise<string> {
    const ca = [
      "openssl",
      "ca",
      "-config",
      this.path("ca.cnf"),
      "-cert",
      this.path("ca.pem"),
      "-keyfile",
      this.path("ca.pem"),
    ] as const;
    await outputOf([...ca, "-revoke", this.path(`${file}.pem`)]);
    await outputOf([...ca, "-gencrl", "-out", this.path("list")]);
    // Later versions of etcd read only DER.
    await outputOf(["openssl", "crl", "-in", this.path("list"), "-outform", "der", "-out", this.path("crl")]);
    return this.path("crl");
  }

  async #request(file: string, name: string, options: readonly string[]): Promise<Buffer> {
    const path = this.path(`${file}.pem`);
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", path];
    await outputOf([
      "openssl",
      "req",
      "-x509",
      ...key,
      "-out",
      path,
      "-subj",
      name ? `/CN=${name}` : "/O=nameless",
      ...options,
    ]);
    return readFileSync(path);
  }
}
