// biome-ignore lint/style/noRestrictedImports: this is the one place that seeds it
import * as fc from "fast-check";

// The default is fixed, so that an old defect cannot fail an unrelated change.
const seed = Number(process.env["PROPERTY_SEED"] || 1);
if (!Number.isSafeInteger(seed)) throw new Error("PROPERTY_SEED must be an integer");
fc.configureGlobal({ seed });

export { fc };
