import t from "tap";
import { refusal, threeNodes } from "../../framework/simulation/fake-nodes.ts";

for (const [accepted, outcome] of [
  [0, "not_applied"],
  [1, "unknown"],
] as const)
  t.test(
    `a restore that is refused after ${accepted} of its requests has the outcome ${outcome}`,
    async (t) => {
      const { world, nodes } = threeNodes();
      const client = world.client();
      t.teardown(() => client.close());
      const { revision } = await world.resolve(
        client.putAll(Array.from({ length: 1000 }, (_, index) => [`k${index}`, "v"])),
      );
      await world.resolve(client.deleteRange({ prefix: "k" }));
      let writes = 0;
      nodes[0].intercept = ({ kind }) =>
        kind === "mutate" && writes++ >= accepted
          ? refusal("forbidden", "not_applied", "read-only")
          : undefined;
      const restore = async (): Promise<void> => {
        for await (const _ of (await client.restore({ prefix: "k", from: revision })).apply());
      };
      t.match(await world.resolve(restore().catch((error) => error)), {
        failure: { code: "forbidden", outcome },
      });
      t.ok(writes > 1, "several requests were under way");
    },
  );
