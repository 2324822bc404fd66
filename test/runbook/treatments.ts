import { strict as assert } from "node:assert";
import type { Host } from "../framework/machines/host.ts";
import {
  backUpAndStop,
  configurePlain,
  done,
  endsRemoved,
  INITIAL_MEMBERS,
  installInitialMembers,
  joins,
  ready,
  rejoinFirst,
  restartSecond,
  restoreOthers,
  secure,
  startPlain,
  stopAll,
} from "../framework/machines/host-steps.ts";

/** How the test treats a command of the document. */
export type Treatment =
  /** It runs here, exits with one of `statuses` (default 0), and prints a match of `shows`. */
  | {
      readonly kind: "runs";
      readonly statuses?: readonly number[];
      readonly shows?: RegExp;
      readonly before?: (host: Host) => Promise<void>;
      readonly after?: (host: Host) => Promise<void>;
    }
  /** It runs here until it exits with 0, because a busy machine can make it fail for a moment. */
  | { readonly kind: "settles" }
  /** It starts a node, which keeps running. `meanwhile` is what the reader does next. */
  | { readonly kind: "starts"; readonly node: string; readonly meanwhile?: (host: Host) => Promise<void> }
  /** The test performs the action itself, in place of a service manager. */
  | { readonly kind: "acted"; readonly by: (host: Host, text: string) => Promise<void> }
  /** It needs root, systemd or minutes. The file `by` runs it instead, spelled as `as`. */
  | { readonly kind: "seen"; readonly by: string; readonly as: string }
  /** No test runs it; `why` gives the reason. */
  | { readonly kind: "untried"; readonly why: string };

/** The commands of a block that the booted system executes as they stand in the document. */
function inBlock(heading: string, number = 1): Treatment {
  return { kind: "seen", by: "test/checks/systemd/inside.sh", as: `documented "${heading}" ${number}` };
}

/** The same for the machines that `npm run check -- hosts --from` boots. */
function inStory(heading: string): Treatment {
  return { kind: "seen", by: "test/checks/hosts/story.ts", as: `documented("${heading}")` };
}

function inside(as: string): Treatment {
  return { kind: "seen", by: "test/checks/systemd/inside.sh", as };
}

const RUNS: Treatment = { kind: "runs" };
const WITHOUT_SYSTEMD: Treatment = {
  kind: "seen",
  by: "test/e2e/encrypted-cluster.test.ts",
  as: "### Without systemd",
};
/** These go on until a key is pressed. */
const LIVE = /^kvadm (?:status -w|top)(?: |$)/;
/** Any other command might change the machine that runs the test. */
const HARMLESS = /^(?:kvadm|kvcli|kvd|kvlab|curl|mkdir|printf|export|until) /;

/**
 * The commands of the documents that do not simply run and succeed, by their text or its
 * beginning (`...`). All others run in the test, unless they could harm this machine.
 */
const TABLE: Readonly<Record<string, Treatment>> = {
  // An unencrypted cluster.
  "kvadm cluster new n1=127.0.0.1:7401 ...": {
    kind: "runs",
    before: (host) => done(host, "mkdir -p /etc/kvd /var/lib/kvd"),
  },
  "for i in 1 2 3; do\n  printf ...": { kind: "acted", by: configurePlain },
  "systemctl enable --now kvd@n1 kvd@n2 kvd@n3": { kind: "acted", by: startPlain },
  "kvd start --data-dir /var/lib/kvd/n4 ...": {
    kind: "starts",
    node: "n4",
    meanwhile: (host) => ready(host, "n4"),
  },

  // Three machines.
  "install -m 0600 n1.node /etc/kvd/": { kind: "acted", by: installInitialMembers },
  "kvadm status --group ...": { kind: "seen", by: "test/e2e/shard-commands.test.ts", as: "status --group 2" },
  "kvadm status": { kind: "runs", before: (host) => ready(host, ...INITIAL_MEMBERS), shows: /n1.*n2.*n3/s },
  "kvcli put greeting hello ...": { kind: "runs", shows: /hello/ },
  "kvadm cluster new n1=10.0.0.1=PUBLIC ...": {
    kind: "seen",
    by: "test/cli/shared/settings/new-node.test.ts",
    as: "n1=10.0.0.1=${pair.stdout",
  },
  "kvd key new ...": { kind: "seen", by: "test/cli/shared/settings/new-node.test.ts", as: '"key", "new"' },
  "kvd init n1.node --node-key ...": {
    kind: "seen",
    by: "test/cli/shared/settings/new-node.test.ts",
    as: '"--node-key"',
  },
  "kvadm cluster secure ...": { kind: "seen", by: "test/e2e/secured-cluster.test.ts", as: '"secure"' },

  // Install from the package.
  "npm ci && npm run package:deb": {
    kind: "seen",
    by: "test/checks/systemd/prepare.sh",
    as: "scripts/deb/make.mjs",
  },
  "npm run package:deb -- --tarball": {
    kind: "seen",
    by: "test/checks/first-hour/command.ts",
    as: '"--tarball"',
  },
  "npm run package:deb -- --node system": {
    kind: "seen",
    by: "test/checks/systemd/prepare.sh",
    as: "--node system",
  },
  "apt install ./kvd_*.deb": {
    kind: "seen",
    by: "test/checks/first-hour/story.ts",
    as: "apt install ./kvd_*.deb",
  },
  "systemctl start kvd": inside("systemctl start kvd"),
  "apt remove kvd": inside("dpkg -r kvd"),
  "apt purge kvd": inside("dpkg -P kvd"),
  "KVD_PURGE_DATA=yes apt purge kvd": inside("KVD_PURGE_DATA=yes dpkg -P kvd"),

  // Upgrades. A new cluster has nothing to finish.
  "apt install ./kvd_...": inStory("Upgrade"),
  "apt install --allow-downgrades ...": inStory("Downgrade"),
  "kvadm upgrade finish": { kind: "runs", shows: /already finished/ },

  // Under systemd.
  "systemctl enable --now kvd": inside("systemctl enable --now kvd"),
  "systemd-analyze security": inside("systemd-analyze security"),
  "for i in 1 2 3; do ...": inBlock("Several nodes on one host"),
  "chgrp kvd ...": inBlock("Several nodes on one host"),
  "systemctl stop kvd": inside("systemctl stop kvd"),
  "systemctl status kvd": inside("systemctl status --no-pager"),
  "journalctl -u kvd ...": inside("journalctl --no-pager -u"),
  "kvadm member update ...": { kind: "seen", by: "test/e2e/moved-members.test.ts", as: '"member", "update"' },
  "kvd move ...": { kind: "seen", by: "test/e2e/moved-members.test.ts", as: '"kvd", ["move"' },

  'node "$(npm root -g)/kvd/bin/fill-code-cache.js"': {
    kind: "seen",
    by: "test/cli/code-cache.test.ts",
    as: 'run("fill-code-cache.js")',
  },
  "npm pack": { kind: "seen", by: "test/e2e/package.nightly.test.ts", as: '"pack"' },
  "npm install -g ...": { kind: "seen", by: "test/e2e/package.nightly.test.ts", as: '"install"' },
  "kvd init n1.node --data-dir ...": WITHOUT_SYSTEMD,
  "kvd start --data-dir /var/lib/kvd/main": WITHOUT_SYSTEMD,

  // Everyday.
  "kvadm is-leader n2 -q": { kind: "runs", statuses: [0, 1] },
  "kvadm health": { kind: "settles" },
  "kvadm is-healthy ...": { kind: "settles" },
  // The findings depend on this machine's disk and load.
  "kvadm doctor": { kind: "runs", statuses: [0, 7] },
  "kvadm inspect /var/lib/kvd/main": { kind: "runs", shows: /n1/ },
  "kvadm refetch ...": { kind: "runs", statuses: [2], shows: /not fenced/ },
  "kvadm failover --force --to n2": { kind: "runs", statuses: [0, 1], shows: /n2 leads|is the leader/ },
  // These commands only call code that the named files test.
  "kvadm dev up": { kind: "seen", by: "test/tools/dev/cluster.test.ts", as: "DevCluster.up" },
  "kvadm dev chaos": { kind: "seen", by: "test/e2e/chaos.nightly.test.ts", as: '"dev", "chaos"' },
  "kvadm dev kill n1": { kind: "seen", by: "test/tools/dev/cluster.test.ts", as: ".kill(" },
  "kvadm ok-to-stop n2 --wait 5m --reserve 15m && ...": {
    kind: "acted",
    async by(host, text) {
      for (const step of text.split(/ &&\s+/))
        await (step === "systemctl restart kvd" ? restartSecond(host) : done(host, step));
    },
  },

  // Members.
  "kvadm member add n4 10.0.0.4": { kind: "runs", after: joins("n4") },
  "kvadm member remove n4": { kind: "runs", after: endsRemoved("n4") },
  "kvadm member replace ...": {
    kind: "seen",
    by: "test/cli/kvadm/commands/setup/member.long.test.ts",
    as: '"replace"',
  },
  "kvadm member remove n3": { kind: "runs", after: endsRemoved("n3") },
  "kvadm member add n3 10.0.0.3": { kind: "runs", after: joins("n3") },
  "kvadm member join ...": { kind: "acted", by: rejoinFirst },

  "kvadm cluster rotate-key --key-file ...": {
    kind: "runs",
    after: async (host) => {
      assert.equal((await host.run("kvadm key ls")).status, 5, "the old admin key has ended");
      await done(host, "cp fresh/* prod/");
    },
  },

  // Users and keys.
  "kvd init prod/n1.node --add-keys ...": {
    kind: "seen",
    by: "test/e2e/secured-cluster.test.ts",
    as: "--add-keys",
  },
  "kvadm key create --id db1.example.org": {
    kind: "seen",
    by: "test/e2e/certificates.test.ts",
    as: "db1.example.org",
  },
  "curl --cacert prod/ca.crt -H ...": { kind: "runs", before: secure, shows: /"hello"/ },
  "curl --cacert prod/ca.crt --cert ...": { kind: "runs", shows: /"hello"/ },
  "systemctl start kvd-cert-renew": inside("systemctl start kvd-cert-renew"),
  "systemctl mask --now kvd-cert-renew.timer": inside("systemctl mask --now kvd-cert-renew.timer"),
  "kvadm cert ls": { kind: "runs", shows: /^n1 .*localhost.*^n2 .*localhost.*^n3 .*localhost/ms },
  "kvadm key rotate admin --data-dir ...": {
    kind: "runs",
    after: async (host) => {
      await done(host, "cp admin.key prod/admin.key");
      await ready(host, ...INITIAL_MEMBERS);
    },
  },
  "kvadm member key": { kind: "seen", by: "test/e2e/replaced-peers.test.ts", as: "member key" },
  "kvadm member trust KEY": { kind: "seen", by: "test/e2e/replaced-peers.test.ts", as: "member trust" },
  "kvadm member rotate-key n1": {
    kind: "seen",
    by: "test/e2e/rights.test.ts",
    as: '"member", "rotate-key", "n1"',
  },

  // Troubleshooting. The command waits for the truncation, and reports if it does not happen.
  "kvadm compact --keep 1000": { kind: "runs", shows: /^(?!.*retains)/s },
  "kvadm compact --history now": { kind: "runs" },
  "kvadm compact --history 10m": { kind: "runs" },
  "kvadm recover DIR ...": {
    kind: "seen",
    by: "test/cli/kvadm/commands/repair/recover.test.ts",
    as: '"--unsafe"',
  },
  "chronyc tracking": { kind: "untried", why: "it asks the service that keeps the clock of a real host" },
  "smartctl -H": { kind: "untried", why: "it asks a disk of its own" },

  // Backup and restore.
  "kvadm backup restore ...": { kind: "runs", before: backUpAndStop },
  "mv /var/lib/kvd/main/* ...": RUNS,
  "kvadm snapshot restore kvd.snap --node-file ...": { kind: "runs", after: restoreOthers },
  "kvcli get greeting": {
    kind: "runs",
    before: (host) => ready(host, ...INITIAL_MEMBERS),
    shows: /hello/,
    after: (host) =>
      done(host, "curl -f --cacert prod/ca.crt --cert late.pem 'https://10.0.0.1:7480/kv/get?key=greeting'"),
  },
  "kvd start --data-dir /tmp/look ...": { kind: "starts", node: "look" },
  "kvadm recover /var/lib/kvd/main --dry-run": {
    kind: "runs",
    before: stopAll,
    shows: /^cluster .*^member .*^directory .*^begins with .*^chosen .*^may be lost /ms,
  },
  "kvcli -E 127.0.0.1:7410 get greeting": { kind: "runs", shows: /hello/ },
};

/** The longest row that matches the command. */
export function rowOf(text: string): string | undefined {
  return Object.keys(TABLE)
    .filter((of) => (of.endsWith("...") ? text.startsWith(of.slice(0, -3).trimEnd()) : text === of))
    .sort((left, right) => right.length - left.length)[0];
}

/** The treatment of a command. A harmless one without a row must succeed; any other gives undefined. */
export function treatmentOf(text: string): Treatment | undefined {
  const row = rowOf(text);
  if (row !== undefined) return TABLE[row];
  if (LIVE.test(text)) return { kind: "seen", by: "test/e2e/live-views.nightly.test.ts", as: "} status -w" };
  return HARMLESS.test(text) ? RUNS : undefined;
}

/** All rows. Each must match a command of the document. */
export function rows(): readonly string[] {
  return Object.keys(TABLE);
}
