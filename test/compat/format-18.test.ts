import t from "tap";
import { KVADM } from "../../src/cli/kvadm.ts";
import { KVCLI } from "../../src/cli/kvcli.ts";
import { KVLAB } from "../../src/cli/kvlab.ts";
import { at, withoutTtl, withReleasedFiles } from "./released-files.ts";

/**
 * What 0.2.0 left of an encrypted cluster with a sharded prefix: the directories of three members that were killed, and
 * the keys of the admin and of `web`, which may read `app/`. The snapshot, the export and the capture lack the last two
 * writes. The secrets protect nothing, and the addresses are on a loopback address that nothing else uses.
 */
const ARCHIVE = "test/compat/format-18.tar.gz";
const NODES = [1, 2, 3];

t.test("all that 0.2.0 stored opens whole", { timeout: 300_000 }, async (t) => {
  await withReleasedFiles(ARCHIVE, async (files) => {
    const endpoints = NODES.map((index) => `127.18.0.${index}:7418`);
    const admin = at(endpoints, "--key-file", files.path("admin.key"));
    const web = at(endpoints, "--key-file", files.path("web.key"));
    const { exported } = files;
    for (const [index, endpoint] of endpoints.entries()) files.start(`n${index + 1}`, endpoint);
    const last = '{"key":"users/late","value":"2"}\n{"key":"zz/late","value":"1"}\n';
    t.equal(withoutTtl((await admin(KVCLI, "export")).stdout), exported + last);
    t.match((await admin(KVCLI, "history app/colour")).stdout, /green[^$]*blue[^$]*red/);
    t.match(await admin(KVCLI, "lease ls"), { status: 0, stdout: /^1 +3000h/m });
    t.match(await web(KVCLI, "get app/colour"), { status: 0, stdout: "green" });
    t.match(await web(KVCLI, "put app/colour grey"), { status: 5 });
    t.match(await admin(KVCLI, "incr users/7 -o value"), { status: 0, stdout: "8\n" });
    t.match(await admin(KVADM, "check"), { status: 0 });

    const restored = await files.restore("snapshot.kvd", "127.18.0.4:7418");
    t.equal(withoutTtl((await restored(KVCLI, "export")).stdout), exported);
    t.match(await restored(KVLAB, `view ${files.path("capture")} --html ${files.path("capture.html")}`), {
      status: 0,
    });
  });
});
