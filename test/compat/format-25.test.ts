import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { opensWhole } from "./encrypted-release.ts";

t.test("all that 0.12.0 stored opens whole", { timeout: 300_000 }, (t) =>
  opensWhole(t, {
    format: 25,
    changedKey: "pages/changed",
    lastWrites: [11, 12],
    savedWrites: [9, 10],
    beforeDelete: "2027-01-05T11:54:49Z",
    goneKeys: ["gone/f"],
    leaseId: "361492684044137",
    backupSpans: 2,
    nextBackup: { stdout: /saved/, stderr: /^$/ },
    async checkMore(t, { client, withKey }) {
      await client.put("undo/session", "", { ttlMs: 600_000 });
      const { revision } = await client.put("undo/config", "");
      await client.deleteRange({ prefix: "undo/" });
      const restore = (line: string) => withKey("admin")(KVCLI, `restore ${line} --yes`);
      t.match(await restore(`--prefix undo/ --rev ${revision}`), { status: 0, stdout: /restored: 2 put/ });
      t.ok((await client.get("undo/session")).timeLeftMs, "a new delete records the TTL");
      const old = "--prefix gone/ --at 2027-01-05T11:54:49Z";
      t.match(await restore(old), { status: 2, stderr: /lacks its TTL; add --assume-no-ttl/ });
      t.match(await restore(`${old} --assume-no-ttl`), { status: 0, stdout: /restored: 1 put/ });
      await client.deleteRange({ prefix: "gone/" });
      await client.deleteRange({ prefix: "undo/" });
      t.match(await withKey("former")(KVADM, "key ls"), { stdout: /^$/, stderr: /revoked/ });
    },
  }),
);
