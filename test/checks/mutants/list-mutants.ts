import { GroupReader } from "../../../src/client/ranges/group-reader.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, SWARM, testFile } from "./mutant.ts";

/** The rule that gives a list one state of each group. */
export const LIST_MUTANTS: readonly Mutant[] = [
  {
    name: "list-joins-current-pages",
    breaks: "each part of a list is read at the current revision, so the list can show half a transaction",
    invariants: [22],
    detectors: [SWARM, testFile("client/ranges/generated-lists")],
    apply() {
      override(GroupReader.prototype, "read", (read, reader) => (shares, extent, _, how) => {
        for (const { group } of shares) delete reader.pins[group];
        return read(shares, extent, false, how);
      });
    },
  },
];
