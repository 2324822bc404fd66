import t from "tap";
import { nearestName } from "../../../../src/core/base/text/nearest.ts";

t.test("a typo gets the intended name as a suggestion", async (t) => {
  const names = ["endpoints", "timeout", "output", "limit"];
  t.equal(nearestName("timout", names), "timeout");
  t.equal(nearestName("tiemout", names), "timeout");
  t.equal(nearestName("endpoint", names), "endpoints");
  t.equal(nearestName("lmit", names), "limit");
});

t.test("a word with no close match gets no suggestion", async (t) => {
  t.equal(nearestName("frobnicate", ["get", "put"]), undefined);
  t.equal(nearestName("x", []), undefined);
});
