import { resolve } from "node:path";

/** The root of this checkout. The tests run from its folder build/test. */
export const REPOSITORY = resolve(import.meta.dirname, "../../..");
