import t from "tap";
import { changeFields, changeWords } from "../../../../src/cli/kvcli/data/change-lines.ts";
import { changeFields as httpFields } from "../../../../src/gateway/http-api/v1/changes.ts";

t.test("a late removal names the revision of its range delete, in kvcli and over HTTP", async (t) => {
  const key = Buffer.from("a");
  const plain = {
    kind: "delete",
    key,
    revision: 9,
    previousRevision: 2,
    time: undefined,
    author: undefined,
  } as const;
  const late = { ...plain, effective: { revision: 5, time: undefined } };
  const none = { previous: undefined, cursor: undefined };
  t.same(
    [plain, late].map((one) => changeWords(one).join(" ")),
    ["delete a rev=9", "delete a rev=9 effective=5"],
  );
  t.same(
    changeFields(late, none, () => ({})),
    { ...changeFields(plain, none, () => ({})), effective_revision: 5 },
  );
  t.same(httpFields(late), { ...httpFields(plain), effective_revision: 5 });
});
