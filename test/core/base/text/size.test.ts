import t from "tap";
import { sizeBytes } from "../../../../src/core/base/text/size.ts";

t.test("sizes are written with their unit, or as bytes", async (t) => {
  for (const [text, bytes] of [
    ["512B", 512],
    ["64KiB", 65_536],
    ["1.5GiB", 1_610_612_736],
    [" 2TiB ", 2 ** 41],
    ["67108864", 67_108_864],
    ["64 MiB", 67_108_864],
    ["64M", 67_108_864],
    ["64Mi", 67_108_864],
    ["64m", 67_108_864],
    ["64MB", 64_000_000],
    ["1G", 2 ** 30],
  ] as const)
    t.equal(sizeBytes(text), bytes, text);
  for (const text of [
    "",
    "-1MiB",
    "1e3KiB",
    "99999999999TiB",
    "NaNB",
    "64iB",
    "1.5",
    "1,5G",
    "64 M iB",
    "64X",
  ])
    t.equal(sizeBytes(text), undefined, text);
});
