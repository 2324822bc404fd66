import { HeldLease } from "../../../src/client/locks/held-lease.ts";
import * as lockKeys from "../../../src/core/kv/lock-key.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const DETECTED = { invariants: [], detectors: [testFile("client/locks/exclusion.long")] };

/** The rules that keep two holders of a lock apart. */
export const LOCK_MUTANTS: readonly Mutant[] = [
  {
    name: "overwritten-lock-writes",
    breaks: "a fencing token stays valid after its lock key was overwritten",
    ...DETECTED,
    apply: () => override(lockKeys, "isOverwrittenLock", () => () => false),
  },
  {
    name: "closed-holder-not-told",
    breaks: "the lock of a closed client passes on without firing `lost`",
    ...DETECTED,
    apply: () => override(HeldLease.prototype, "abandon", (_, lease) => () => lease.stop()),
  },
];
