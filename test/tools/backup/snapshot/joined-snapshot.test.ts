import t from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { userKey } from "../../../../src/node/storage/format/schema.ts";
import { joinedSnapshot, partOf, partsOf } from "../../../../src/tools/backup/snapshot/joined-snapshot.ts";
import { writeSnapshot } from "../../../../src/tools/backup/snapshot/snapshot-job.ts";
import { manifestAt } from "../../../framework/fixtures/fake-snapshots.ts";
import { tempDirectory } from "../../../framework/scope.ts";
import { memorySink, QUIET_JOB } from "../../../framework/storage/trial-disk.ts";

t.test("a joined snapshot is saved only if both reads of a part agree", async (t) => {
  const save = async (reads: number[]) => {
    const part = partOf(ROOT_GROUP, manifestAt(1), async function* () {
      yield [
        {
          table: "keys",
          key: userKey(ROOT_GROUP, Uint8Array.of(1)),
          value: Uint8Array.from(reads.splice(0, 1)),
        },
      ];
    });
    const joined = await joinedSnapshot(partsOf(part, [], "backup"), tempDirectory(t), QUIET_JOB);
    await writeSnapshot(joined, memorySink(), QUIET_JOB);
  };
  await t.resolves(save([1, 1]));
  await t.rejects(save([1, 2]), { code: "damaged", message: /hash does not match/ });
});
