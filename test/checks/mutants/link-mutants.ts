import { createDecipheriv } from "node:crypto";
import * as rights from "../../../src/core/kv/access/rights.ts";
import { Inbox } from "../../../src/core/transport/delivery/inbox.ts";
import { Outbox } from "../../../src/core/transport/delivery/outbox.ts";
import { SentPackets } from "../../../src/core/transport/delivery/retransmit.ts";
import { SlidingWindow } from "../../../src/core/transport/delivery/sliding-window.ts";
import { Link } from "../../../src/core/transport/link.ts";
import * as requestRights from "../../../src/core/wire/request-rights.ts";
import { Roster } from "../../../src/node/runtime/base/roster.ts";
import { PeerDisks } from "../../../src/node/runtime/members/peer-disks.ts";
import * as selfTest from "../../../src/system/io/cipher-self-test.ts";
import { NodeAead } from "../../../src/system/io/ciphers.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { during, override, silence } from "../../framework/override.ts";
import { type Mutant, SWARM, testFile } from "./mutant.ts";

/** Rules of the transport, of its encryption and of rights. The lab does not check rights. */
export const LINK_MUTANTS: readonly Mutant[] = [
  {
    name: "message-delivered-twice",
    breaks: "a retransmitted message is delivered again",
    invariants: [38],
    detectors: [SWARM],
    apply() {
      override(Inbox.prototype, "isNewWhole", () => () => true);
    },
  },
  {
    name: "lost-message-not-sent-again",
    breaks: "the messages of a lost packet are not sent again",
    invariants: [38, 42],
    detectors: [SWARM],
    apply() {
      override(Outbox.prototype, "onLost", () => () => {});
    },
  },
  {
    name: "queue-unbounded",
    breaks: "a link never reports that its queue is full",
    invariants: [39],
    detectors: [testFile("core/transport/delivery/outbox")],
    apply() {
      override(
        Outbox.prototype,
        "submit",
        (submit) =>
          (...args) =>
            submit(...args) || true,
      );
    },
  },
  {
    name: "tag-not-checked",
    breaks: "an encrypted packet is taken whatever its tag says",
    invariants: [],
    detectors: [SWARM, testFile("core/transport/threat-model")],
    apply() {
      override(selfTest, "passesSelfTest", () => () => true);
      const decipher: { final(): Buffer } = Object.getPrototypeOf(
        createDecipheriv("aes-256-gcm", Buffer.alloc(32), Buffer.alloc(12)),
      );
      override(decipher, "final", () => () => Buffer.alloc(0));
      // libsodium cannot be told to skip the check.
      override(SystemCrypto.prototype, "aead", () => (cipher, key) => new NodeAead(cipher, key));
    },
  },
  {
    name: "nonce-reused",
    breaks: "all packets under one key have the same nonce",
    invariants: [37],
    detectors: [testFile("core/transport/packets/cipher-protection")],
    apply() {
      const nonce = new Uint8Array(12);
      override(SystemCrypto.prototype, "aead", (make) => (cipher, key) => {
        const aead = make(cipher, key);
        return {
          seal: (_, ...rest) => aead.seal(nonce, ...rest),
          open: (_, ...rest) => aead.open(nonce, ...rest),
        };
      });
    },
  },
  {
    name: "unproven-address-flooded",
    breaks: "an address that has not answered gets more bytes than it sent",
    invariants: [41],
    detectors: [testFile("core/transport/roaming")],
    apply() {
      override(SentPackets.prototype, "skip", () => () => undefined);
    },
  },
  {
    name: "moved-link-stalls",
    breaks: "a link that has followed its client acknowledges its packets, but delivers nothing any more",
    invariants: [42],
    detectors: [SWARM, testFile("core/transport/roaming")],
    apply() {
      override(Link.prototype, "moveTo", (_, link) => (address) => {
        link.peer.address = address;
        link.sendMessage = () => true;
      });
    },
  },
  {
    name: "replay-taken",
    breaks: "an encrypted link takes a packet a second time",
    invariants: [],
    detectors: [
      testFile("core/transport/handshake/sealed-handshake"),
      testFile("core/transport/threat-model"),
    ],
    apply() {
      silence("a number is added once");
      // The first window that a link asks is the one of packet numbers.
      let isSkipped = false;
      override(Link.prototype, "receive", (receive, link) => {
        isSkipped = link.peer.protection.newestOpened >= 0;
        return receive;
      });
      override(SlidingWindow.prototype, "isSeen", (isSeen) => {
        if (!isSkipped) return isSeen;
        isSkipped = false;
        return () => false;
      });
    },
  },
  {
    name: "removed-member-let-in",
    breaks: "the handshake of a removed member succeeds",
    invariants: [],
    detectors: [testFile("node/runtime/members/peer-links")],
    apply() {
      const isJudging = during(PeerDisks.prototype, "judge");
      override(Roster.prototype, "isRemoved", (isRemoved) => (node) => !isJudging() && isRemoved(node));
    },
  },
  {
    name: "right-not-checked",
    breaks: "the router lets every principal do everything",
    invariants: [],
    detectors: [testFile("node/runtime/requests/router")],
    apply() {
      override(requestRights, "forbiddenRequest", () => () => undefined);
      override(requestRights, "forbiddenChange", () => () => undefined);
    },
  },
  {
    name: "prefix-not-checked",
    breaks: "a principal with a prefix may access all keys",
    invariants: [],
    detectors: [testFile("core/kv/access/rights"), testFile("node/runtime/requests/router")],
    apply() {
      override(
        rights,
        "keyRefusal",
        (refusal) => (own, access) => refusal({ ...own, prefix: new Uint8Array(0) }, access),
      );
    },
  },
];
