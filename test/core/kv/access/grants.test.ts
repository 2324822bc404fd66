import t from "tap";
import { covers, type Grant } from "../../../../src/core/kv/access/grants.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

const grant = (access: Grant["access"], [start, end]: string): Grant => ({
  access,
  start: text(start!),
  end: text(end!),
});

t.test(
  "several grants cover a range together, but not across a gap or a grant of another kind",
  async (t) => {
    const mayRead = (...grants: Grant[]) => covers(grants, grant("read", "bf"));
    t.ok(mayRead(grant("read", "ad"), grant("read-write", "df")));
    t.ok(mayRead(grant("read", "ae"), grant("read", "bc"), grant("read", "eg")));
    t.notOk(mayRead(grant("read", "ad"), grant("read", "eg")));
    t.notOk(mayRead(grant("read", "ad"), grant("write", "de"), grant("read", "eg")));
    t.notOk(mayRead(grant("read", "ad"), grant("read", "de")));
  },
);
