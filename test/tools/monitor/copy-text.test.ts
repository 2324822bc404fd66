import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { copyMetrics, type DefragmentPhase, defragmentMetrics } from "../../../src/core/wire/disk-metrics.ts";
import { copyText, defragmentText } from "../../../src/tools/monitor/copy-text.ts";
import { absenceOf, pollAgain } from "../../../src/tools/monitor/poll.ts";
import { polled } from "../../framework/fixtures/polled.ts";

const MIB = 2 ** 20;

/** n1 sends n2 a snapshot of 100 MiB. */
async function receiver(sentBytes: number, answers: boolean) {
  const metrics = new Map(copyMetrics("n2", { sentBytes, totalBytes: 100 * MIB, bytesPerSecond: 5 * MIB }));
  const members = polled([{ measures: { figures: metrics } }, {}]);
  const status = async ({ port }: { readonly port: number }) => {
    const member = present(members[port - 7400], "it is a member");
    if (member.name === "n2" && !answers) throw new Error("no answer");
    return member.status;
  };
  return present((await pollAgain({ status }, members))[1], "n2 is polled");
}

t.test("a silent member that fetches a snapshot is shown with its progress", async (t) => {
  const member = await receiver(25 * MIB, false);
  t.equal(absenceOf(member), "copying");
  t.equal(
    member.copy && copyText(member.copy),
    "is copying the data from n1 (25% of 100M, 5.0M/s, 15s left)",
  );
});

t.test("a copy is over once all is sent and the member answers", async (t) => {
  t.match(await receiver(25 * MIB, true), { copy: { from: "n1" } });
  t.match(await receiver(100 * MIB, false), { copy: { from: "n1" } });
  t.equal((await receiver(100 * MIB, true)).copy, undefined);
});

t.test("a node that returns unused space says how far it is", async (t) => {
  const textOf = (phase: DefragmentPhase, totalBytes = 0) => {
    const untroubled = { neededBytes: 0, isDamaged: false, isLimited: false };
    const metrics = new Map(
      defragmentMetrics({ phase, copiedBytes: totalBytes / 4, totalBytes, ...untroubled }),
    );
    return defragmentText(present(polled([{ measures: { figures: metrics } }])[0]?.status, "n1 answers"));
  };
  t.equal(textOf("idle"), undefined);
  t.equal(textOf("preparing"), "n1 is defragmenting: it is deleting old rows");
  t.equal(textOf("waiting"), "n1 is waiting for its turn to defragment");
  t.equal(textOf("copying", 100 * MIB), "n1 is defragmenting: it has copied 25M of about 100M");
});
