import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { NOBODY, slot } from "../../../../src/core/base/ids.ts";
import { Principals } from "../../../../src/core/kv/access/principals.ts";
import { principalsFile } from "../../../../src/node/daemon/principals-file.ts";
import { KnownPrincipals, PrincipalsCopy } from "../../../../src/node/runtime/keys/known-principals.ts";
import { tempDirectory } from "../../../framework/scope.ts";

const ADA = { role: "admin", prefix: new Uint8Array(), verifier: new Uint8Array(32).fill(1) } as const;
const WEB = {
  role: "read-write",
  prefix: Uint8Array.of(0, 255),
  verifier: new Uint8Array(32).fill(2),
  serial: 7,
} as const;
const FIRST_ADMIN = { id: "founder", verifier: new Uint8Array(32).fill(3) };

/** A node's life from one start on, in a directory that outlives it. */
class Life {
  table: Principals | undefined = new Principals([]);
  hasBegun = true;
  nowMs = 0;
  readonly lines: string[] = [];
  readonly copy: PrincipalsCopy;
  readonly known: KnownPrincipals;

  constructor(directory: string) {
    const life = this;
    const state = {
      get isLost() {
        return life.table === undefined;
      },
      get hasBegun() {
        return life.hasBegun;
      },
      applied: slot(1),
      machine: {
        get principals() {
          return life.table ?? new Principals([]);
        },
      },
    };
    const file = principalsFile(directory, (_level, event) => void this.lines.push(event));
    this.copy = new PrincipalsCopy(file, { nowMs: () => this.nowMs }, state);
    const home = {
      state,
      time: { timeMs: 0 },
      consensus: { view: { end: slot(1), chosen: slot(1), leader: NOBODY } },
    };
    this.known = new KnownPrincipals(FIRST_ADMIN, home, this.copy, { wallMs: () => this.nowMs });
  }

  /** A second later. */
  tick(): void {
    this.nowMs += 1000;
    this.copy.tick();
  }
}

function scratch(t: Tap): string {
  const directory = mkdtempSync(join(tmpdir(), "kvd-principals-test-"));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
type Tap = Pick<typeof t, "teardown">;

t.test("a node that has lost its state goes by the principals that it knew last", async (t) => {
  const directory = scratch(t);
  const before = new Life(directory);
  before.table?.set("ada", { ...ADA, former: { verifier: WEB.verifier, untilMs: 9e9 } });
  before.table?.set("web", { ...WEB, former: undefined });
  before.table?.set("gone", { ...WEB, former: undefined });
  before.tick();
  t.equal(statSync(join(directory, "principals")).mode & 0o777, 0o600);
  before.table?.set("gone", undefined);
  before.tick();

  const after = new Life(directory);
  after.table = undefined;
  after.tick();
  t.same(after.known.get("ada"), ADA);
  t.same(after.known.get("web"), WEB);
  t.same(after.known.keysOf("ada"), [ADA.verifier], "a secret that was rotated is not taken");
  t.equal(after.known.keysOf("gone"), undefined, "another node has to say it");
  t.equal(after.known.keysOf("founder"), undefined, "it may have been revoked");

  after.table = new Principals([{ id: "web", principal: { ...WEB, former: undefined } }]);
  t.same(after.known.keysOf("ada"), [], "a state that came counts at once");
  after.tick();
  const last = new Life(directory);
  last.table = undefined;
  t.same(
    [last.known.keysOf("ada"), last.known.keysOf("web")],
    [undefined, [WEB.verifier]],
    "and is copied, too",
  );
});

t.test("a state without any command is not copied, and leaves the first admin its right", async (t) => {
  const directory = scratch(t);
  const life = new Life(directory);
  life.hasBegun = false;
  life.tick();
  t.throws(() => statSync(join(directory, "principals")), { code: "ENOENT" });
  t.same(life.known.keysOf("founder"), [FIRST_ADMIN.verifier]);
  t.equal(life.known.keysOf("ada"), undefined, "the members that it joins may know her");
});

t.test("a copy that is missing or damaged lets no key in, and ends nothing", async (t) => {
  const directory = scratch(t);
  const without = new Life(directory);
  without.table = undefined;
  t.equal(without.known.keysOf("ada"), undefined);
  t.same(without.lines, [], "directories from before have none");
  for (const text of ["", "{", '{"format":2,"principals":[]}', '{"format":1,"principals":[{"id":"ada"}]}']) {
    writeFileSync(join(directory, "principals"), text);
    const life = new Life(directory);
    life.table = undefined;
    t.equal(life.known.keysOf("ada"), undefined, text);
    t.same(life.lines, ["principals_unreadable"], text);
  }
});

t.test("a failed write is retried after a minute", async (t) => {
  const directory = scratch(t);
  const life = new Life(join(directory, "later"));
  life.table?.set("ada", { ...ADA, former: undefined });
  for (let second = 0; second < 60; second++) life.tick();
  t.same(life.lines, ["principals_not_written"]);
  life.tick();
  t.equal(life.lines.length, 2);
});

t.test("a key expires without a leader, and is not in the copy", async (t) => {
  const life = new Life(tempDirectory(t));
  const principal = {
    role: "admin",
    prefix: new Uint8Array(0),
    verifier: FIRST_ADMIN.verifier,
    former: undefined,
  } as const;
  life.table?.set("job", { ...principal, expires: { timeMs: 5000, wallMs: 5000 } });
  life.tick();
  t.ok(life.known.get("job"));
  life.nowMs = 5000;
  t.same(life.known.keysOf("job"), []);
  life.table = undefined;
  t.equal(life.known.get("job"), undefined);
});
