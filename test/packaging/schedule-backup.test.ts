import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { withScratch } from "../../src/system/files/scratch.ts";
import { REPOSITORY } from "../framework/repository.ts";

const STUBS = `systemctl() { :; }; setpriv() { shift 3; "$@"; }; print_config() { printf '%s\\n' "$CONFIG"; }\n`;

/** The variables that the script writes for what the node's user has told it. Undefined if it writes none. */
function variablesFor(contact: string, key = "/key"): Promise<string[] | undefined> {
  return withScratch(undefined, async (top) => {
    const script = readFileSync(join(REPOSITORY, "scripts/deb/schedule-backup"), "utf8")
      .replaceAll(/\/etc\/kvd|\/var\/backups\/kvd/g, top)
      .replace("/usr/bin/kvd", "print_config");
    for (const name of ["contact", "keys", "first-start"]) writeFileSync(join(top, name), `${contact}\n`);
    const CONFIG = `{"key":"data_dir","value":"${top}"},{"key":"backup_key","value":"${key}"}`;
    spawnSync("sh", ["-c", STUBS + script], { env: { ...process.env, CONFIG } });
    const file = join(top, "backup.env");
    return existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(1, -2) : undefined;
  });
}

t.test("the backup gets the node's address and key", async (t) => {
  for (const address of ["127.0.0.1:7400", "[fe80::1%eth_0]:7400", "db-1.example:7400"])
    t.same(await variablesFor(`n1 ${address} 0af ${address}`, "/my clés/key"), [
      `KVD_ENDPOINTS=${address}`,
      "KVD_KEY_FILE=/my clés/key",
    ]);
});

t.test("the node's user cannot add a variable", async (t) => {
  for (const extra of ["\rX=1", "\\nX=1", "\\0012X=1", "\\"]) {
    t.equal(
      await variablesFor(`n1\th:1${extra}\tab h:1 ab h:1`),
      undefined,
      "no variable through the address",
    );
    t.equal(await variablesFor(`n1\th:1\tab${extra} h:1 ab h:1`), undefined, "none through the cluster id");
    t.equal(await variablesFor("n1 h:1 ab h:1", `/key${extra}`), undefined, "none through backup_key");
  }
  t.equal(await variablesFor("n1 h:1 ab h:1", '/a"\n"key":"backup_key","value":"/b'), undefined);
});
