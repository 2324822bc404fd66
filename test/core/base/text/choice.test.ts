import t from "tap";
import { choiceOf } from "../../../../src/core/base/text/choice.ts";
import { yesOrNo } from "../../../../src/core/base/text/yes-no.ts";

t.test("choices match in any case, and other words do not", async (t) => {
  t.equal(choiceOf(" JSON\r", ["table", "json"]), "json");
  t.equal(choiceOf("jso", ["table", "json"]), undefined);
  for (const word of ["yes", "Y", "TRUE", "on", "1", " true\r"]) t.equal(yesOrNo(word), true, word);
  for (const word of ["no", "N", "False", "OFF", "0"]) t.equal(yesOrNo(word), false, word);
  for (const word of ["", "2", "maybe", "constructor", "yes no"]) t.equal(yesOrNo(word), undefined, word);
});
