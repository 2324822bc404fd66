import t from "tap";
import { alarmFix } from "../../../src/tools/monitor/alarm-fixes.ts";

t.test("the fix for an alarm says what to do, and where", async (t) => {
  t.equal(alarmFix({ kind: "restart_needed", member: "n2" }), "restart kvd on n2");
  t.match(alarmFix({ kind: "other", member: "n2" }), /^run journalctl -u kvd on n2/);
});
