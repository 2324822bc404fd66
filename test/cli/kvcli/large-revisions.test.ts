import t from "tap";
import { sharedCluster } from "../../framework/clusters/shared-cluster.ts";

const cluster = await sharedCluster(1);
const REVISION = "1799000000000001";

t.test("every command that takes a revision accepts 16 digits", async (t) => {
  await cluster.kvcli("put", "a", "1");
  t.match(await cluster.kvcli("put", "a", "2", "--if-rev", REVISION), { status: 1 });
  t.match(await cluster.kvcli("history", "a", "--before", REVISION), { status: 0 });
  t.match(await cluster.kvcli("wait", "a", "--until", `rev<${REVISION}`), { status: 0 });
  t.match(await cluster.kvcli("txn", `if rev(a) < ${REVISION} then put b 1`), { status: 0 });
  t.notMatch(await cluster.kvadm("compact", "--history", REVISION, "--dry-run"), {
    stderr: /is neither/,
  });
});
