import { OwnCluster } from "../../../src/client/calls/own-cluster.ts";
import { Followers } from "../../../src/core/paxos/leader/followers.ts";
import { MembershipChange } from "../../../src/core/paxos/leader/membership-change.ts";
import { PhaseTwo } from "../../../src/core/paxos/leader/phase-two.ts";
import * as bootstrap from "../../../src/core/paxos/membership/bootstrap-entry.ts";
import { Configuration } from "../../../src/core/paxos/membership/configuration.ts";
import * as membershipStep from "../../../src/core/paxos/membership/membership-step.ts";
import type { QuorumSystem } from "../../../src/core/paxos/membership/quorum.ts";
import { Bootstrap } from "../../../src/node/runtime/members/bootstrap.ts";
import { PeerDisks } from "../../../src/node/runtime/members/peer-disks.ts";
import { RECORD_TYPE } from "../../../src/node/storage/format/record.ts";
import * as journalRecovery from "../../../src/node/storage/log/journal-recovery.ts";
import * as logDirectory from "../../../src/node/storage/log/log-directory.ts";
import { during, override, overrideGetter, silence } from "../../framework/override.ts";
import { explorer, type Mutant, SWARM, testFile } from "./mutant.ts";

/** Rules of bootstrapping a cluster and of changing its members. */
export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  {
    name: "members-mix-histories",
    breaks: "members of different bootstraps refuse each other: only the cluster id counts",
    invariants: [],
    detectors: [testFile("node/runtime/members/bootstrap")],
    apply: () => override(Bootstrap.prototype, "conflictWith", () => () => undefined),
  },
  {
    name: "client-mixes-histories",
    breaks: "a client keeps to one history: it ignores the bootstrap id",
    invariants: [],
    detectors: [testFile("client/calls/own-cluster")],
    apply: () =>
      override(
        OwnCluster.prototype,
        "onWelcome",
        (onWelcome) =>
          ({ bootstrapId: _, ...welcome }, node, nodes) =>
            onWelcome(welcome, node, nodes),
      ),
  },
  {
    name: "proposed-above-an-open-membership-entry",
    breaks: "a leader goes on proposing before its membership entry is chosen",
    invariants: [10],
    detectors: [explorer("remove")],
    apply() {
      silence("I10");
      override(PhaseTwo.prototype, "hasCapacity", () => () => true);
      overrideGetter(MembershipChange.prototype, "isUnderWay", () => false);
    },
  },
  {
    name: "acks-counted-against-an-old-membership",
    breaks: "quorums are counted among the voters before the change",
    invariants: [11],
    detectors: [explorer("grow")],
    apply() {
      overrideGetter(Configuration.prototype, "quorum", (quorum, configuration) => {
        // Kept in the object, because the explorer copies objects.
        const holder = configuration as { firstQuorum?: QuorumSystem };
        holder.firstQuorum ??= quorum;
        return holder.firstQuorum;
      });
    },
  },
  {
    name: "two-voters-swapped-in-one-entry",
    breaks: "an entry takes effect however many members it changes",
    invariants: [11],
    detectors: [explorer("swap")],
    apply() {
      override(membershipStep, "isStep", () => (current, entry) => entry.replaces === current.epoch);
    },
  },
  {
    name: "removal-answered-before-it-is-settled",
    breaks: "a change counts as settled before a majority has its entry on disk",
    invariants: [12],
    detectors: [explorer("remove")],
    apply() {
      override(
        Followers.prototype,
        "reported",
        (reported) => (quorum, _epoch, own) => reported(quorum, 0, own),
      );
    },
  },
  {
    name: "start-not-counted",
    breaks: "a start does not store its count",
    invariants: [34],
    detectors: [SWARM],
    apply() {
      override(
        logDirectory,
        "countOperation",
        (operation) => (crypto, type, key, count) =>
          operation(crypto, type, key, type === RECORD_TYPE.startCount ? Math.min(count, 1) : count),
      );
      // The journal is salted with the count, and would not be recognised.
      override(
        journalRecovery,
        "journalFormat",
        (format) => (crypto, identity, sizes) => format(crypto, { ...identity, startCount: 0 }, sizes),
      );
    },
  },
  {
    name: "node-id-given-again",
    breaks: "a new member does not use up its id",
    invariants: [35],
    detectors: [testFile("core/paxos/membership/membership-step")],
    apply() {
      override(membershipStep, "withLearner", (add) => (current, ...rest) => ({
        ...add(current, ...rest),
        nextNodeId: current.nextNodeId,
      }));
    },
  },
  {
    name: "founding-without-all",
    breaks: "a majority bootstraps a new cluster, whatever the absent member remembers",
    invariants: [45],
    detectors: [SWARM],
    apply() {
      const isCheckingEntry = during(membershipStep, "namesDisksOf");
      override(bootstrap, "namesNoDisks", (original) => (isCheckingEntry() ? original : () => false));
    },
  },
  {
    name: "forgetful-disk-accepted",
    breaks: "members let in a disk that was wiped, or an old copy of one",
    invariants: [],
    detectors: [SWARM, testFile("node/runtime/members/peer-links")],
    apply() {
      override(
        PeerDisks.prototype,
        "judge",
        (judge) =>
          (...args) =>
            void judge(...args),
      );
      override(PeerDisks.prototype, "isOfEarlierStart", () => () => false);
    },
  },
];
