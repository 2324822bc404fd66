import t from "tap";
import { backupPrincipalOf } from "../../src/node/runtime/members/backup-principal.ts";
import { newToken, verifierOf } from "../../src/system/io/principal-token.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { until } from "../framework/until.ts";

t.test("a removal without kvadm revokes that member's backup key, and no other", async (t) => {
  const cluster = await startCluster(t, { isEncrypted: true });
  const client = await cluster.client({ timeoutMs: 60_000 });
  await client.put("ready", "");
  const { membership, clusterId } = await client.operator.members();
  const ids = [...membership.members.map((one) => backupPrincipalOf(one, clusterId)), "kvd-backup-20270101"];
  for (const id of ids)
    await client.createPrincipal(id, { role: "backup", verifier: verifierOf(newToken(id)) });
  const removed = membership.members.find(({ name }) => name !== client.leader)!;
  await client.operator.changeMembers({
    epoch: membership.epoch,
    step: { kind: "remove", name: removed.name },
  });
  const left = await until("a key is revoked", async () => {
    const backups = (await client.principals()).principals.filter(({ role }) => role === "backup");
    return backups.length < ids.length && backups.map(({ id }) => id);
  });
  t.strictSame(left, ids.filter((id) => id !== backupPrincipalOf(removed, clusterId)).sort());
});
