import { strict as assert } from "node:assert";
import { present } from "../../../src/core/base/assert.ts";
import { NAMES, type Site } from "../../framework/machines/site.ts";
import { documented } from "../../framework/machines/statements.ts";

const TUTORIAL = "docs/tutorial.md";
const INSTALL = "apt install ./kvd_*.deb";
const PURGE = "KVD_PURGE_DATA=yes apt purge --yes kvd";
/** Saves CI the minute between two cycles. */
const QUICKER_BACKUP = `echo 'BACKUP_OPTIONS="--follow --every 3s"' >> /etc/default/kvd-backup; systemctl try-restart kvd-backup`;
const BACKUP_KEYS = "kvadm key ls | grep -c '^kvd-backup-'";

/** A new user's first hour with three stock machines. Rejects at the first deviation. */
export async function tellStory(site: Site): Promise<void> {
  for (const name of NAMES) await assert.rejects(site.run(name, "command -v node || command -v nodejs"));
  for (const chapter of [followDocs, reboot, rejoinAfterTrial, moveBackup, restore]) {
    console.log(`== ${chapter.name}`);
    await chapter(site);
    await site.expectSound(NAMES);
    for (const name of NAMES) assert.equal(await site.run(name, "kvcli get -o raw greeting"), "hello");
    assert.equal(await site.run("n1", BACKUP_KEYS), "3\n", "only members have keys for backups");
  }
  await purge(site);
  await runSingleNode(site);
}

/** Types each line that has a prompt, and returns the documented output that is missing. Lines with numbers vary, and are skipped. */
async function typeBlock(site: Site, block: string): Promise<readonly string[]> {
  const missing: string[] = [];
  const squeezed = (text: string): string => text.replace(/ +/g, " ").trim();
  for (const turn of block.split(/^(?=n\d# )/m)) {
    const [, name = "", line = "", shown = ""] = present(
      /^(n\d)# (.*?)\n(.*)/s.exec(turn) ?? undefined,
      "a prompt",
    );
    const screen = squeezed(await site.type(name, line));
    for (const expected of shown.split("\n").filter((one) => !/\d/.test(one)))
      if (!screen.includes(squeezed(expected))) missing.push(`${line}: ${expected}`);
  }
  return missing;
}

/** The README's first node, from the package and then from the tarball, on a system without Node and its libraries. */
export async function runOneNode(site: Site): Promise<void> {
  await site.run("n1", "! command -v node && ! ldconfig -p | grep libatomic");
  const readme = documented("README.md", "Run one node").join("");
  const tarball = documented("docs/guides/install.md", "Tarball").join("");
  for (const block of [readme, readme.replace(`n1# ${INSTALL}\n`, tarball)]) {
    await site.run("n1", `if command -v kvd; then ${PURGE}; rm -r /var/backups/kvd; fi`);
    assert.deepEqual(await typeBlock(site, block), []);
    await site.run("n1", QUICKER_BACKUP);
    await site.expectSound(["n1"]);
    await site.run("n1", "/usr/lib/kvd/node --version");
  }
  await site.run("n1", "test -s /usr/lib/kvd/installed-files");
}

/** Outdated output fails only at the end, so that one run prints everything needed to update the pages. */
export async function followDocs(site: Site): Promise<void> {
  const missing: string[] = [];
  const type = async (blocks: readonly string[]): Promise<void> => {
    assert.ok(blocks.length > 0, "the section has commands");
    for (const block of blocks) missing.push(...(await typeBlock(site, block)));
  };
  const commands = (blocks: readonly string[]) => blocks.join("").match(/^n\d# .*/gm);
  const install = documented("README.md", "Run one node");
  assert.deepEqual(commands(documented(TUTORIAL, "Install the first node")), commands(install));
  await type(install);
  await site.expectSound(["n1"]);
  assert.match(await site.run("n1", "kvadm status -o json"), /"engine":"mended"/);
  await assert.rejects(site.run("n1", "kvadm member add n2 10.0.0.2"), /kvadm cluster secure --address/);
  await assert.rejects(site.run("n1", "runuser -u nobody -- kvcli get greeting"), /kvadm key create/);
  await useConsoleToken(site);
  await secureByMistake(site);

  const growth = documented(TUTORIAL, "Grow to three nodes");
  const [secure = "", restart = ""] = (growth[0] ?? "").split(/^(?=n\d# )/m);
  await type([secure]);
  await assert.rejects(site.run("n1", "kvadm member add n3 10.0.0.3"), /first run systemctl restart kvd/);
  await type([restart]);
  await site.expectSound(["n1"]);
  await site.run("n1", "! ls -d /var/backups/kvd/before-*");
  await type(growth.slice(1));
  await site.expectSound(NAMES);

  await type(documented(TUTORIAL, "Fail over"));
  await type(documented(TUTORIAL, "Undo a change"));
  await site.expectSound(NAMES);
  await type(documented(TUTORIAL, "Restore from a backup"));
  await type(documented("README.md", "Operate a cluster"));
  assert.equal(missing.length, 0, `documented output did not appear:\n${missing.join("\n")}`);
}

async function useConsoleToken(site: Site): Promise<void> {
  const get = (header: string) => `exec 3<> /dev/tcp/127.0.0.1/7480
printf "GET /kv/get?key=greeting HTTP/1.1\\r\\nHost: localhost\\r\\n${header}Connection: close\\r\\n\\r\\n" >&3; cat <&3`;
  assert.match(await site.run("n1", get("")), /^HTTP\S+ 401 .*kvadm key create/s);
  assert.match(await site.run("n1", get("Authorization: Bearer $(kvadm key create)\\r\\n")), /hello/);
}

/** The user omits the address, and then names a wrong one. */
async function secureByMistake(site: Site): Promise<void> {
  const secure = (options: string) => site.run("n1", `kvadm cluster secure ${options}`);
  await assert.rejects(secure(""), /--address is missing/);
  await assert.rejects(secure("--address 10.0.0.2"), /does not have the address/);
  await site.run("n1", "test ! -e /etc/kvd/admin");
}

async function reboot(site: Site): Promise<void> {
  await site.powerOff();
  await site.boot();
}

/** n3 is installed anew, and someone starts it before it has its node file. */
async function rejoinAfterTrial(site: Site): Promise<void> {
  await site.type("n1", "kvadm member remove n3");
  await site.run("n3", `${PURGE}; ${INSTALL}; systemctl start kvd`);
  await site.eventually("n3", "kvadm backup ls /var/backups/kvd");
  await site.type("n1", "kvadm member add n3 10.0.0.3");
  await site.type("n1", "scp n3.node 10.0.0.3:/etc/kvd/");
  assert.match(await site.type("n3", "kvadm status"), /has not used \/etc\/kvd\/n3.node/);
  await assert.rejects(site.run("n3", "kvadm doctor"), /has not used \/etc\/kvd\/n3.node/);
  await assert.rejects(site.run("n3", "systemctl restart kvd"));
  await site.eventually("n3", "systemctl is-failed kvd");
  assert.equal(await site.run("n3", "systemctl show kvd --property=NRestarts --value"), "0\n");
  const status = await site.type("n3", "journalctl -u kvd -n 8 -o cat");
  const [, moveAway, start] = /as in: (.*)\. Then run: (.*)/.exec(status) ?? [];
  await site.type("n3", `${moveAway} && ${start}`);
}

async function moveBackup(site: Site): Promise<void> {
  await site.run("n1", documented("docs/guides/backup.md", "Schedule backups").join(""));
}

/** n1 and n2 keep their systems. n3 stands for a new machine, and gets kvd from the tarball. */
async function restore(site: Site): Promise<void> {
  const [prepare = "", onEach = ""] = documented("docs/guides/restore.md", "Restore from a backup");
  for (const name of NAMES) await site.run(name, "systemctl stop kvd-backup.timer kvd-backup kvd");
  await site.run("n3", `${PURGE}; rm -r /var/backups/kvd; tar -xf kvd-*-linux-*.tar.gz`);
  await site.run("n3", "kvd-*/bin/kvd init --single --data-dir /tmp/unpacked; kvd-*/install");
  await site.run("n1", `cp -a /etc/kvd/admin prod\n${prepare}`);
  await site.run(
    "n1",
    "install -d -o kvd /srv/restored; echo BACKUP_DIR=/srv/restored >> /etc/default/kvd-backup",
  );
  for (const name of NAMES) {
    if (name !== "n1") for (const path of ["/mnt/kvd.snap", "/mnt/restored"]) site.copy("n1", path, name);
    const script = name === "n3" ? onEach.replace(/.*# if it exists/, "") : onEach;
    await site.run(name, script.replace("n1.node", `${name}.node`));
  }
}

async function purge(site: Site): Promise<void> {
  console.log("== the tarball upgrades itself, and all is removed");
  await site.type("n3", "kvd-*/install && kvadm is-ready n3 && kvd-*/install --remove");
  for (const name of ["n1", "n2"]) {
    assert.match(await site.type(name, PURGE), /the backup in \/var\/backups\/kvd stays/);
    assert.equal(await site.run(name, "test ! -e /var/lib/kvd; find /etc -name '*.node*'"), "");
  }
  const remains =
    "apt-get -qq check; dpkg --audit; find /usr -name 'kvd*' -o -name 'kvcli*'; ! pgrep -a -u kvd";
  for (const name of NAMES) assert.equal(await site.run(name, remains), "");
}

/** n2 starts over as an unencrypted node, as earlier releases created it. */
export async function runSingleNode(site: Site): Promise<void> {
  console.log("== an open node gets keys, and is restored");
  const run = (script: string) => site.run("n2", script);
  const security = (mode: string) => `sed -i 's/^security:.*/security: ${mode}/' /etc/kvd/kvd.yaml`;
  const asNobody = "runuser -u nobody -- kvcli get -o raw greeting";
  const expectClosed = async (): Promise<void> => {
    await site.expectSound(["n2"]);
    await assert.rejects(run(asNobody), /kvadm key create/);
    assert.equal(await run("kvcli get -o raw greeting"), "hello");
  };
  await run(`rm -rf /var/backups/kvd; ${INSTALL}; ${security("plain")}; systemctl start kvd`);
  assert.match(
    await run("kvadm doctor || true"),
    /advice +cluster: .*open to every account.*security:\s+auto/s,
  );
  await run(`kvcli set greeting hello; ${security("auto")}; systemctl restart kvd`);
  assert.equal(await run(asNobody), "hello");
  await assert.rejects(run("kvadm doctor"), /warning +cluster: .*open to every account/);
  await run("kvadm cluster secure --address 10.0.0.2");
  await assert.rejects(run("kvadm member add n3 10.0.0.3"), /first run systemctl restart kvd/);
  await run("systemctl restart kvd");
  await expectClosed();

  await run(`kvadm snapshot save single.snap; systemctl stop kvd-backup.timer kvd-backup kvd
rm -r /var/lib/kvd/main/* /etc/kvd/admin
kvadm snapshot restore single.snap --single --data-dir /var/lib/kvd/main; systemctl start kvd kvd-backup.timer`);
  await expectClosed();
  await run("kvadm cluster secure --address 10.0.0.2; systemctl restart kvd");
  await expectClosed();
}
