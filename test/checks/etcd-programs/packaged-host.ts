import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Ended } from "../../framework/processes/programs.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import type { Daemon, Host, Line, Site } from "./site.ts";

const OWN_DIRECTORIES = ["etc", "var/lib", "var/backups"];
/** Each command of the site has a mount namespace of its own. */
const ENTER = `root=$1; shift
for own in ${OWN_DIRECTORIES.join(" ")}; do mount --bind "$root/$own" "/$own" || exit; done
cd "$root/home" && HOME=$PWD PATH=$root/bin:$PATH exec "$@"`;

/** A host with its own /etc and /var/lib, and with the files of kvd's package. `systemctl.sh` stands in for its systemd. */
export class PackagedHost {
  readonly name: Host;
  readonly #site: Site;

  private constructor(site: Site, name: Host) {
    this.#site = site;
    this.name = name;
  }

  static async install(site: Site, name: Host): Promise<PackagedHost> {
    const host = new PackagedHost(site, name);
    const source = (path: string) =>
      readFileSync(join(REPOSITORY, path), "utf8")
        .replaceAll("/usr/bin/kv", "kv")
        .replaceAll("/run/kvd-", "/etc/kvd-");
    chmodSync(site.directory, 0o755);
    for (const directory of [...OWN_DIRECTORIES, "home"])
      mkdirSync(host.path(directory), { recursive: true });
    host.write(
      "etc/passwd",
      "root:x:0:0::/root:/bin/sh\nkvd:x:901:901::/var/lib/kvd:\netcd:x:902:902::/var/lib/etcd:\n",
    );
    host.write("etc/group", "root:x:0:\nkvd:x:901:\netcd:x:902:\n");
    host.write("etc/hosts", site.network.names());
    host.write("bin/systemctl", source("test/checks/etcd-programs/systemctl.sh"));
    chmodSync(host.path("bin/systemctl"), 0o755);
    for (const unit of ["kvd.service", "kvd-backup.service"])
      host.write(`etc/systemd/${unit}`, source(`systemd/${unit}`));
    host.write("etc/kvd/kvd.yaml", source("conf/kvd.yaml"));
    for (const script of ["first-start", "schedule-backup"])
      host.write(`etc/kvd/${script}.sh`, source(`scripts/deb/${script}`));
    host.write("etc/kvd/first-start", "");
    await host.run("install -d -o kvd -g kvd -m 0700 /var/lib/kvd /var/backups/kvd");
    await host.run("install -d -g kvd -m 0750 /etc/kvd");
    return host;
  }

  /** Where a file of this host lies for everyone else. Its commands run in `home`. */
  path(own: string): string {
    return join(this.#site.directory, this.name, own);
  }

  write(own: string, text: string): void {
    mkdirSync(dirname(this.path(own)), { recursive: true });
    writeFileSync(this.path(own), text);
  }

  read(own: string): string {
    return readFileSync(this.path(own), "utf8");
  }

  attempt(...line: Line): Promise<Ended> {
    return this.#site.attempt(this.name, this.#entering(), ...line);
  }

  async run(...line: Line): Promise<string> {
    const { status, stdout, stderr } = await this.attempt(...line);
    if (status === 0) return stdout;
    throw new Error(`${this.name}: ${line.flat().join(" ")}: status ${status}: ${stdout}${stderr}`);
  }

  start(program: string, ...line: Line): Daemon {
    return this.#site.start(this.name, `${program}-${this.name}`, this.#entering(), ...line);
  }

  /** Stands in for scp. */
  copyTo(other: PackagedHost, name: string): Promise<string> {
    return this.run("cp -a", [name, other.path("home")]);
  }

  #entering(): readonly string[] {
    return ["sh", "-c", ENTER, "enter", this.path("")];
  }
}

export function onAll<Item, Value>(
  items: readonly Item[],
  act: (item: Item) => Promise<Value>,
): Promise<Value[]> {
  return Promise.all(items.map(act));
}
