// `MUTANT=NAME node --import ./build/test/checks/mutants/preload.js PROGRAM` runs a program with one rule broken.
import { registerHooks } from "node:module";
import { load } from "./replaceable-exports.ts";

registerHooks({ load });
const { MUTANTS } = await import("./catalogue.ts");
for (const name of process.env["MUTANT"]?.split(",") ?? []) {
  const mutant = MUTANTS.find((one) => one.name === name);
  if (mutant === undefined)
    throw new Error(`no mutant is named ${name}: see npm run check -- mutants --list`);
  mutant.apply();
}
