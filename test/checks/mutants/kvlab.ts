// kvlab from the compiled modules, which a mutant can reach, and never from a bundle.
import { main } from "../../../src/cli/kvlab.ts";

await main();
