import t from "tap";
import { slot } from "../../../../src/core/base/ids.ts";
import { Fingerprint } from "../../../../src/node/storage/log/fingerprint.ts";
import { LogSummary } from "../../../../src/node/storage/log/log-summary.ts";
import { encodeSummary } from "../../../../src/node/storage/log/summary-record.ts";
import { bal } from "../../../framework/storage/storage-fixture.ts";

t.test("a fingerprint that missed an entry can be stored after its removal, and still differs", async (t) => {
  const fingerprint = new Fingerprint();
  fingerprint.remove({ slot: slot(3), ballot: bal(1), checksum: 7 });
  t.doesNotThrow(() => encodeSummary({ summary: new LogSummary(), fingerprint }));
  t.notOk(fingerprint.equals(new Fingerprint()));
});
