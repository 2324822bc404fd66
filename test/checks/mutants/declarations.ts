// Prints what each mutant overrides. This is a program of its own, because some mutants also change data or the environment.
import { declarationsOf } from "../../framework/override.ts";
import { MUTANTS } from "./catalogue.ts";

console.log(
  JSON.stringify(Object.fromEntries(MUTANTS.map(({ name, apply }) => [name, declarationsOf(apply)]))),
);
