import { resolve } from "node:path";

/** The root of this checkout. The tests run from its directory build/test. */
export const REPOSITORY = resolve(import.meta.dirname, "../../..");
