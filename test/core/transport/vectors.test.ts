import { readFileSync } from "node:fs";
import t from "tap";
import { protocolVectors } from "./vectors.ts";

t.test("the published vectors are what the protocol sends", async (t) => {
  t.equal(
    readFileSync("docs/internals/vectors.json", "utf8"),
    protocolVectors(),
    "else run: node scripts/make-vectors.mjs",
  );
});
