import t from "tap";
import { startCluster } from "../framework/clusters/test-cluster.ts";

t.test("the README's commands work on three encrypted nodes", { timeout: 300_000 }, async (t) => {
  const { kvadm, kvcli } = await startCluster(t, { isEncrypted: true });
  t.match(await kvcli("set", "greeting", "hello"), { status: 0 });
  const { stdout } = await kvadm("status");
  const follower = /^(n\d)\s+\S+\s+follower/m.exec(stdout)?.[1] ?? "";
  t.match(await kvadm("failover", "--to", follower), { status: 0, stdout: `${follower} leads` });
  t.match(await kvcli("bench", "--duration", "1s", "--clients", "2"), { status: 0, stdout: /^set.*^get/ms });
  t.match(await kvadm("compact"), { status: 0, stdout: /^n1.*^n2.*^n3/ms });
  t.match(await kvcli("get", "greeting"), { status: 0, stdout: "hello" });
});
