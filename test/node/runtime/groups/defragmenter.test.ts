import t from "tap";
import { Defragmenter } from "../../../../src/node/runtime/groups/defragmenter.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test(
  "whoever learns that a round has ended finds a new stage, so that no earlier size is reused",
  async (t) => {
    const { client, ended, node } = virtualCluster(1);
    await ended(client.get("a"));
    const defragmenter = new Defragmenter(node(1).groups[0]!.context as never, {
      all: [],
      wake: () => undefined,
    });
    const stages = new Set([defragmenter.stage]);
    for (const nowMs of [0, 1]) {
      defragmenter.request(() => stages.add(defragmenter.stage));
      defragmenter.tick(nowMs);
    }
    t.equal(stages.size, 3);
  },
);
