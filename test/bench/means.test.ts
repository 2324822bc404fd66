import t from "tap";
import { meansOf } from "../../bench/operations/means.ts";

t.test("the mean of an interface is geometric, and leaves out what was not measured", async (t) => {
  const means = meansOf([
    { interface: "library", usualRatio: 0.25, tenfoldRatio: 4 },
    { interface: "HTTP", usualRatio: 8, tenfoldRatio: Number.NaN },
    { interface: "kvcli", usualRatio: Number.NaN, tenfoldRatio: Number.NaN },
  ]);
  t.same(
    means.map((row) => [row.interface, row.mean.toFixed(2), row.ratios, row.atMostOne, row.aboveTwo]),
    [
      ["library", "1.00", 2, 1, 1],
      ["HTTP", "8.00", 1, 0, 1],
      ["all", "2.00", 3, 1, 2],
    ],
  );
});
