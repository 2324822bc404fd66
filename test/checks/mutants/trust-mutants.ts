import { LinkRights } from "../../../src/node/runtime/access/link-rights.ts";
import { Group } from "../../../src/node/runtime/groups/group.ts";
import { KnownPrincipals } from "../../../src/node/runtime/keys/known-principals.ts";
import { PinnedKeys } from "../../../src/node/runtime/keys/pinned-keys.ts";
import { PeerDisks } from "../../../src/node/runtime/members/peer-disks.ts";
import { PeerTrust } from "../../../src/node/runtime/members/peer-trust.ts";
import { Authorizer } from "../../../src/node/runtime/requests/authorizer.ts";
import { Proposals } from "../../../src/node/runtime/writes/proposals.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const TRIAL = testFile("lab/trust-trial.long");
const NODES = { invariants: [51], detectors: [TRIAL] };
const USERS = { invariants: [52], detectors: [TRIAL] };
const AUTHORIZER = { invariants: [52], detectors: [testFile("node/runtime/requests/authorizer")] };

/** Removal and revocation end access. */
export const TRUST_MUTANTS: readonly Mutant[] = [
  {
    name: "cluster-key-grants-access",
    breaks: "a node with the cluster key and an unused id is treated as a member",
    ...NODES,
    apply: () =>
      override(
        PinnedKeys.prototype,
        "problem",
        (problem) => (node, remote) =>
          problem(node, remote) === "stranger" ? undefined : problem(node, remote),
      ),
  },
  {
    name: "stranger-needs-no-approval",
    breaks: "a node that is out of contact trusts every stranger",
    ...NODES,
    apply: () =>
      override(PeerTrust.prototype, "onStranger", (onStranger, trust) => (node, key) => {
        onStranger(node, key);
        trust.approve(key);
      }),
  },
  {
    name: "isolated-node-stays-behind",
    breaks: "a node whose known members were all replaced ignores its root's approval",
    ...NODES,
    apply: () => override(PeerTrust.prototype, "approve", () => () => undefined),
  },
  {
    name: "announcement-ignored",
    breaks: "a lagging node trusts a removed one although a member has announced the removal",
    ...NODES,
    apply: () => override(PeerTrust.prototype, "onAnnouncement", () => () => undefined),
  },
  {
    name: "replayed-hello-recorded",
    breaks: "a hello counts before its sender has used the link's keys",
    invariants: [],
    detectors: [testFile("node/runtime/members/peer-links")],
    apply: () =>
      override(
        PeerDisks.prototype,
        "judge",
        (judge, disks) => (hello, remote) => judge(hello, remote) ?? void disks.onUp(hello),
      ),
  },
  {
    name: "operator-unconfirmed",
    breaks: "a node obeys an admin of its own table without asking the leader",
    invariants: [52],
    detectors: [TRIAL, ...AUTHORIZER.detectors],
    apply: () =>
      override(
        Authorizer.prototype,
        "authorizeOperator",
        () => (_group, _link, _request, report) => report(undefined),
      ),
  },
  {
    name: "fingerprint-ignored",
    breaks: "the leader accepts a rotated key that a lagging node has checked",
    ...USERS,
    apply: () => override(LinkRights.prototype, "fingerprintOf", () => () => 1),
  },
  {
    name: "revocation-ignored",
    breaks: "a node remembers a principal after its revocation",
    ...USERS,
    apply() {
      const seen = new Map<string, ReturnType<KnownPrincipals["get"]>>();
      override(
        KnownPrincipals.prototype,
        "get",
        (get) => (id) => seen.set(id, get(id) ?? seen.get(id)).get(id),
      );
    },
  },
  {
    name: "recorder-ahead-of-rights",
    breaks: "a lagging node shows its recorder to a revoked admin",
    ...AUTHORIZER,
    apply: () => overrideGetter(Group.prototype, "isCaughtUp", () => true),
  },
  {
    name: "queued-write-not-rechecked",
    breaks: "a new leader proposes the writes that it has authorized before it applied its log",
    ...AUTHORIZER,
    apply: () => override(Proposals.prototype, "dropUnauthorized", () => () => undefined),
  },
];
