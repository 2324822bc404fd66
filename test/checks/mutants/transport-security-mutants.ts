import { ClientQuotas } from "../../../src/core/transport/client-quotas.ts";
import { HelloLimits } from "../../../src/core/transport/handshake/hello-limits.ts";
import { UNPROVEN } from "../../../src/core/transport/handshake/keyring.ts";
import { IK_PSK2, IN_PSK0, NN_PSK0, type Pattern } from "../../../src/core/transport/handshake/noise.ts";
import { Reception } from "../../../src/core/transport/handshake/reception.ts";
import { Link } from "../../../src/core/transport/link.ts";
import { CipherProtection } from "../../../src/core/transport/packets/cipher-protection.ts";
import { ChecksumProtection } from "../../../src/core/transport/packets/protection.ts";
import { Windows } from "../../../src/core/transport/path/windows.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { during, override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const THREATS = testFile("core/transport/threat-model");
const ROAMING = testFile("core/transport/roaming");

function dropEphemeralExchange(...patterns: readonly Pattern[]): void {
  for (const pattern of patterns)
    Object.assign(pattern, {
      messages: pattern.messages.map((tokens) => tokens.filter((token) => token !== "ee")),
    });
}

const RULES: readonly Omit<Mutant, "invariants">[] = [
  {
    name: "traffic-not-encrypted",
    breaks: "the packets of an encrypted link have only a checksum",
    detectors: [THREATS],
    apply() {
      const plain = new ChecksumProtection(new SystemCrypto());
      override(CipherProtection.prototype, "seal", () => (buffer, length) => plain.seal(buffer, length));
      override(CipherProtection.prototype, "open", () => (datagram) => plain.open(datagram));
    },
  },
  {
    name: "ephemeral-key-reused",
    breaks: "a node answers every hello with the same ephemeral key, so a whole connection can be replayed",
    detectors: [THREATS],
    apply() {
      const isAnswering = during(Reception.prototype, "onHello");
      override(
        SystemCrypto.prototype,
        "keyPair",
        (pairOf) => (key) => pairOf(isAnswering() ? key.map(() => 7) : key),
      );
    },
  },
  {
    name: "members-lack-forward-secrecy",
    breaks: "the keys of a link between members follow from long-lived keys and the recorded handshake",
    detectors: [THREATS],
    apply: () => dropEphemeralExchange(IK_PSK2),
  },
  {
    name: "clients-lack-forward-secrecy",
    breaks: "the keys of a client's link follow from long-lived keys and the recorded handshake",
    detectors: [THREATS],
    apply: () => dropEphemeralExchange(IN_PSK0, NN_PSK0),
  },
  {
    name: "key-limits-ignored",
    breaks: "a link outlives the usage limits of its cipher",
    detectors: [testFile("core/transport/key-limits")],
    apply: () => overrideGetter(CipherProtection.prototype, "isSpent", () => false),
  },
  {
    name: "challenge-guessed-freely",
    breaks: "a link survives a wrong answer to its path challenge",
    detectors: [ROAMING],
    apply: () =>
      override(Link.prototype, "receive", (receive) => (datagram, nowMs) => {
        const reason = receive(datagram, nowMs);
        return reason === "wrong_challenge" ? undefined : reason;
      }),
  },
  {
    name: "new-path-keeps-window",
    breaks: "a new path starts with the congestion window of the old one",
    detectors: [ROAMING],
    apply: () => override(Windows.prototype, "onNewPath", () => () => {}),
  },
  {
    name: "principals-share-one-quota",
    breaks: "one principal can take all links and memory from the others",
    detectors: [testFile("core/transport/client-quotas")],
    apply() {
      override(ClientQuotas.prototype, "admits", (admits) => (_, leaving) => admits(UNPROVEN, leaving));
      override(ClientQuotas.prototype, "open", (open) => () => open(UNPROVEN));
    },
  },
  {
    name: "hellos-share-one-rate",
    breaks: "a principal's hellos use up the members' rate limit",
    detectors: [testFile("core/transport/handshake/hello-limits")],
    apply: () =>
      override(
        HelloLimits.prototype,
        "refusal",
        (refusal) =>
          (hello, ...rest) =>
            refusal({ ...hello, id: "" }, ...rest),
      ),
  },
];

/** The transport's defenses against the network, stolen keys and greedy clients. None of them has a number. */
export const TRANSPORT_SECURITY_MUTANTS: readonly Mutant[] = RULES.map((rule) => ({
  ...rule,
  invariants: [],
}));
