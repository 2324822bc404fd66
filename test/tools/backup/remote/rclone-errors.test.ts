import t from "tap";
import { deniedGenerations, diagnose, errorsIn } from "../../../../src/tools/backup/remote/rclone-errors.ts";

t.test("the advice fits the cause, even if the status is 403", async (t) => {
  for (const [cause, advice] of [
    ["QuotaExceeded", /is full/],
    ["InvalidObjectState", /archived/],
    ["RequestTimeTooSkewed", /clock/],
    ["AccessDenied", /credentials/],
  ] as const)
    t.match(diagnose(`${cause}: status code: 403`, {}).advice, advice);
});

t.test("a read-only configuration does not hide the cause", async (t) => {
  const log = '{"msg":"Failed to save config after 3 tries"}\n2026/01/01 00:00:00 mkdir failed\n';
  t.match(errorsIn(log), [{ message: /^mkdir failed$/ }]);
});

t.test("a listing survives a denied generation, but no other error", async (t) => {
  const object = "000001-20260101T000000Z";
  const log = JSON.stringify({ msg: "permission denied", object });
  t.same(deniedGenerations(log), [object]);
  t.same(deniedGenerations(`${log}\nconnection lost`), []);
});
