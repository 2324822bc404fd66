import { strict as assert } from "node:assert";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { INSTALL_LIBATOMIC } from "../../framework/machines/on-site.ts";
import type { Site } from "../../framework/machines/site.ts";
import { outputOf } from "../../framework/processes/processes.ts";
import type { Operator, Release } from "./operator.ts";

const INITIAL_MEMBERS = ["n1", "n2", "n3"];
const SURVIVORS = ["n2", "n3", "n4"];
const DATA = "/var/lib/kvd/main";
const INSTALL = "apt-get install --yes ./kvd_*.deb";
const PROCESS = "systemctl show kvd --property=InvocationID --value";
const IS_CONFIGURING = "pgrep -f 'kvd[.]postinst' > /dev/null";
const HAS_NO_DATA = `test ! -e ${DATA}/log`;

/** Mounts both disks, now and at each boot. */
export async function mountDisks(site: Site, names: readonly string[], data = DATA): Promise<void> {
  const script = `mkdir -p ${data} /var/backups/kvd
printf '%s %s none bind,nofail\n' /disks/data ${data} /disks/backup /var/backups/kvd > /etc/fstab
systemctl daemon-reload; mount -a`;
  for (const name of names) await site.run(name, script);
}

function onEach(site: Site, names: readonly string[], script: string): Promise<readonly string[]> {
  return Promise.all(names.map((name) => site.run(name, script)));
}

/** Each machine is a cluster of one. */
export async function useDisks(site: Site): Promise<void> {
  await mountDisks(site, ["n1"]);
  await site.run("n2", 'echo "; the operator\'s note" > /etc/default/kvd');
  await onEach(site, INITIAL_MEMBERS, INSTALL);
  await mountDisks(site, ["n2"]);
  await mountDisks(site, ["n3"], "/var/lib/kvd");
  await site.run("n3", "chmod 700 /var/lib/kvd");
  for (const name of INITIAL_MEMBERS) {
    await site.run(name, "systemctl enable --now kvd");
    await site.expectSound([name]);
  }
  console.log("== a boot without the disk");
  await site.run("n1", "mv /etc/fstab /etc/fstab.off");
  await site.cutPower("n1");
  await site.eventually("n1", "journalctl -b -u kvd | grep 'its disk is mounted'");
  await site.run("n1", `${HAS_NO_DATA}; mv /etc/fstab.off /etc/fstab; mount -a; systemctl restart kvd`);
  assert.equal(await site.run("n1", "kvcli count written/"), "1\n");
  await onEach(site, INITIAL_MEMBERS, "KVD_PURGE_DATA=yes dpkg --purge kvd; test ! -e /etc/kvd");
}

/** The role has finished its work: another run changes nothing, and restarts no node. */
async function expectSettled(operator: Operator, names: readonly string[]): Promise<void> {
  const { site } = operator;
  assert.equal(await operator.run("kvadm member ls | grep -c ' voter '"), `${names.length}\n`);
  const processes = await onEach(site, names, PROCESS);
  assert.deepEqual(await operator.apply(), [], "a second run changes nothing");
  assert.deepEqual(await onEach(site, names, PROCESS), processes);
  assert.equal(await operator.run("find prod -name '*.node'"), "");
  await onEach(site, names, "! find /etc /home /root /var -name ca.key -o -name admin.key | grep .");
}

export async function growAndRetire(operator: Operator): Promise<void> {
  const { site, current } = operator;
  console.log("== three machines");
  await mountDisks(site, site.names);
  await blockWorkstation(operator, "n1");
  await operator.cutOff("n1 installs the package, and loses power", "n1", IS_CONFIGURING);
  await site.cutPower("n1");
  await operator.cutOff("n2 has its node file", "n2", "test -e /etc/kvd/n2.node");
  await operator.play();
  await expectSettled(operator, INITIAL_MEMBERS);
  await site.expectSound(INITIAL_MEMBERS);
  await operator.whileWriting(current.checkout, async () => {
    console.log("== a fourth machine");
    operator.plan(["n4", ...INITIAL_MEMBERS]);
    await operator.expectRefusal(/There is a node on n1, n2, n3/, "-e kvd_secrets=$PWD/other");
    await operator.cutOff("n4 is a member, and its file is lost", "operator", "test -e prod/n4.node");
    await operator.run("rm prod/n4.node");
    await operator.cutOff("n4 has used its node file", "n4", "test -e /etc/kvd/n4.node.used");
    await operator.play();
    await expectSettled(operator, site.names);
    await retireFirst(operator);
    await changeSettings(operator);
    await loseMount(operator);
  });
  await site.expectSound(SURVIVORS);
  await blockWorkstation(operator, "n2");
}

/** Drops the UDP datagrams from a host to an address during `act`. */
async function withoutUdp(
  { network }: Site,
  from: string,
  to: string,
  act: () => Promise<void>,
): Promise<void> {
  const rule = (verb: string) =>
    outputOf(["env", ...network.at(from, `ip rule ${verb} to ${to} ipproto udp blackhole`.split(" "))]);
  await rule("add");
  await act().finally(() => rule("del"));
}

function blockWorkstation(operator: Operator, name: string): Promise<void> {
  console.log(`== ${name} is reachable only by ssh`);
  return withoutUdp(operator.site, name, "10.0.0.9", () =>
    operator.expectUnchanged(() => operator.expectRefusal(/no answer from .* over UDP/)),
  );
}

async function retireFirst(operator: Operator): Promise<void> {
  console.log("== the first machine retires");
  const { site } = operator;
  operator.plan(SURVIVORS);
  assert.deepEqual(await operator.play(), []);
  assert.match(await operator.run("kvadm member ls"), /^n1 .* voter /m, "the role removes nobody");
  await operator.run("kvadm member remove n1; kvadm cluster rotate-key");
  await site.eventually("n1", "systemctl is-failed kvd");
  await site.run("n1", "dpkg-reconfigure kvd; KVD_PURGE_DATA=yes dpkg --purge kvd");
}

async function changeSettings(operator: Operator): Promise<void> {
  console.log("== new settings");
  const { site, current, directory } = operator;
  const before = await onEach(site, SURVIVORS, PROCESS);
  operator.plan(SURVIVORS, current, `kvd_settings=${directory}/settings`);
  operator.write("settings", `data_dir: ${DATA}\nlog_format: wrong\n`);
  await operator.expectRefusal(/fatal: .*log_format/);
  assert.deepEqual(await onEach(site, SURVIVORS, PROCESS), before);
  operator.write("settings", `data_dir: ${DATA}\nname: {{ inventory_hostname }}\n`);
  await operator.cutOff("n3 has settings that it has not read", "n3", "grep -q ^name: /etc/kvd/kvd.yaml");
  await operator.play();
  await expectSettled(operator, SURVIVORS);
  for (const now of await onEach(site, SURVIVORS, PROCESS))
    assert.ok(!before.includes(now), "each has restarted");
}

async function loseMount(operator: Operator): Promise<void> {
  console.log("== a member without its disk");
  const { site } = operator;
  await site.run("n2", `systemctl stop kvd; : > /etc/fstab; umount ${DATA}; systemctl daemon-reload`);
  await operator.expectRefusal(/n2 is already a voter/);
  await assert.rejects(site.run("n2", "cp /etc/kvd/n2.node.used /etc/kvd/n2.node; systemctl start kvd"));
  await site.run("n2", `systemctl stop kvd; ${HAS_NO_DATA}`);
  await mountDisks(site, ["n2"]);
  await operator.play();
}

export async function upgrade(operator: Operator, old: Release): Promise<void> {
  const { site, current } = operator;
  console.log("== three machines with the last release");
  await mountDisks(site, INITIAL_MEMBERS);
  await onEach(site, INITIAL_MEMBERS, INSTALL_LIBATOMIC);
  operator.plan(INITIAL_MEMBERS, old);
  await operator.cutOff("the secrets exist", "operator", "test -e prod/admin.key");
  await operator.play();
  const settings = "/etc/kvd/kvd.yaml /etc/default/kvd /etc/default/kvd-backup";
  await onEach(site, INITIAL_MEMBERS, `echo '# edited' | tee -a ${settings}`);
  await operator.whileWriting(old.checkout, async () => {
    assert.deepEqual(await operator.play("--limit n3"), ["n3: Restart the node"], "the old kvadm suffices");
    await tryMissingLibrary(operator);
    await tryBrokenPackage(operator);
    console.log("== back, and then up");
    operator.plan(INITIAL_MEMBERS, old);
    await operator.play("--limit n1");
    const reworded = await variant(
      operator,
      "reworded",
      "sed -i '1i# new' $(find . -type f -path '*/etc/*')",
    );
    cpSync(reworded.deb, join(site.rootOf("n3"), "mnt/reworded.deb"));
    // Without the role's options and without a terminal, a question of dpkg is a failure.
    await site.run("n3", "apt-get install --yes ./reworded.deb");
    operator.plan(INITIAL_MEMBERS);
    await operator.cutOff("n2 is being upgraded", "n2", IS_CONFIGURING);
    // Without a preview, this run can meet the installation that is still in progress.
    await operator.apply();
    await expectSettled(operator, INITIAL_MEMBERS);
    await onEach(site, INITIAL_MEMBERS, "dpkg --purge libatomic1");
    await installRebuiltPackage(operator);
    await operator.run("kvadm upgrade finish --yes");
  });
  await repairByHand(operator);
  const version = await operator.run(`dpkg-deb --field ${current.deb} Version`);
  for (const name of INITIAL_MEMBERS) {
    assert.equal(await site.run(name, "dpkg-query --show kvd"), `kvd\t${version}`);
    assert.equal(await site.run(name, `tail -qn 1 ${settings}`), "# edited\n".repeat(3));
  }
  await site.expectSound(INITIAL_MEMBERS);
}

/** The package has the same version and another Node. While n2 and n3 cannot talk, n1 must keep running. */
async function installRebuiltPackage(operator: Operator): Promise<void> {
  console.log("== a rebuilt package");
  const { site } = operator;
  operator.plan(
    INITIAL_MEMBERS,
    await variant(operator, "rebuilt", "echo patched >> usr/libexec/kvd/node", ""),
  );
  const before = await site.run("n1", PROCESS);
  await operator.run("kvadm failover --to n1");
  await withoutUdp(site, "n2", "10.0.0.3", async () => {
    await operator.run("while kvadm ok-to-stop n1; do sleep 1; done");
    await operator.expectRefusal(/fatal: .*"ok-to-stop", "n1"/, "-e kvd_tries=1");
  });
  assert.equal(await site.run("n1", PROCESS), before);
  await operator.play("--limit n1");
  const running = "tail -c 8 /proc/$(systemctl show kvd --property=MainPID --value)/exe";
  assert.equal(await site.run("n1", running), "patched\n");
}

/** n4 is a cluster of one, whose unit is not enabled. */
async function repairByHand({ site, directory }: Operator): Promise<void> {
  cpSync(join(directory, "broken.deb"), join(site.rootOf("n4"), "mnt/broken.deb"));
  await site.run("n4", `${INSTALL}; systemctl start kvd`);
  await assert.rejects(
    site.run("n4", "apt-get install --yes --allow-downgrades ./broken.deb"),
    /is not ready after/,
  );
  await site.run("n4", `${INSTALL}; kvadm is-ready; systemctl stop kvd-backup kvd`);
}

/** The package under test after a script has changed its files. The default suffix lowers its version. */
async function variant(
  operator: Operator,
  name: string,
  script: string,
  suffix = `~${name}`,
): Promise<Release> {
  const { current, directory } = operator;
  await operator.run(`dpkg-deb -R ${current.deb} ${name}; cd ${name}; ${script}
sed -i 's/^Version: .*/&${suffix}/' DEBIAN/control; dpkg-deb -Znone -b . ../${name}.deb`);
  return { ...current, deb: join(directory, `${name}.deb`) };
}

async function tryMissingLibrary(operator: Operator): Promise<void> {
  console.log("== a package that needs a library which no mirror provides");
  operator.plan(
    INITIAL_MEMBERS,
    await variant(operator, "needy", "sed -i 's/^Depends: /&libabsent1, /' DEBIAN/control"),
  );
  const state = () => operator.site.run("n1", `${PROCESS}; dpkg --status kvd`);
  const before = await state();
  await assert.rejects(operator.apply(), /Depends: libabsent1/);
  assert.equal(await state(), before);
}

async function tryBrokenPackage(operator: Operator): Promise<void> {
  console.log("== a broken package");
  const { site } = operator;
  const broken = await variant(operator, "broken", "echo 'process.exit(2)' > usr/lib/kvd/bin/kvd");
  const others = () => onEach(site, ["n2", "n3"], `${PROCESS}; dpkg-query --show kvd`);
  const before = await others();
  operator.plan(INITIAL_MEMBERS, broken);
  for (const run of ["the first run", "a repeated run"]) {
    assert.ok((await operator.preview()).includes("n1: Install the package"));
    await assert.rejects(operator.apply(), /kvd.service is not ready after/, `${run} stops`);
  }
  await operator.expectRefusal(/failed: .*item=n1/, "--limit n2 -e kvd_tries=1");
  assert.deepEqual(await others(), before);
}
