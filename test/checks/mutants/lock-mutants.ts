import { HeldLease } from "../../../src/client/locks/held-lease.ts";
import * as queues from "../../../src/core/calls/lock-queue.ts";
import * as lockKeys from "../../../src/core/kv/lock-key.ts";
import * as releases from "../../../src/gateway/http-api/v1/lock-release.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const DETECTED = { invariants: [], detectors: [testFile("client/locks/exclusion.long")] };
const CONTENDED = { invariants: [], detectors: [testFile("core/calls/contenders")] };

/** The rules that keep two holders of a lock apart. */
export const LOCK_MUTANTS: readonly Mutant[] = [
  {
    name: "overwritten-lock-writes",
    breaks: "a fencing token stays valid after its lock key was overwritten",
    ...DETECTED,
    apply: () => override(lockKeys, "isOverwrittenLock", () => () => false),
  },
  {
    name: "late-release-frees-lock",
    breaks: "a release ignores its token, and deletes whichever entry its lease has by now",
    ...CONTENDED,
    apply: () =>
      override(releases, "release", (release) => (context, key) => release(context, key, undefined)),
  },
  {
    name: "late-unlock-frees-lock",
    breaks: "a lease gets the same key from each `Lock`, so a late `Unlock` ends a later acquisition",
    ...CONTENDED,
    apply: () =>
      override(lockKeys, "etcdLockKey", (etcdLockKey) => (name, lease) => etcdLockKey(name, lease)),
  },
  {
    name: "abandoned-request-frees-lock",
    breaks: "an abandoned request removes its queue entry, although a retry has taken it over",
    ...CONTENDED,
    apply: () =>
      override(
        queues,
        "when",
        (when) => (compares, step) =>
          when(
            step.kind === "delete" && "key" in compares[0]! && compares[0].target === "mod-revision"
              ? []
              : compares,
            step,
          ),
      ),
  },
  {
    name: "closed-holder-not-told",
    breaks: "the lock of a closed client passes on without firing `lost`",
    ...DETECTED,
    apply: () => override(HeldLease.prototype, "abandon", (_, lease) => () => lease.stop()),
  },
];
