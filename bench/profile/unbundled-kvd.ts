// Runs kvd from its separate modules, so that a profile names the source file of each function.
import { main } from "../../src/cli/kvd.ts";

await main();
