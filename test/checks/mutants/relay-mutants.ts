import { GatewayMemory } from "../../../src/core/admission/gateway-memory.ts";
import * as principals from "../../../src/core/kv/access/principal.ts";
import * as hellos from "../../../src/core/transport/handshake/relayed-hello.ts";
import * as packets from "../../../src/core/transport/packets/packet.ts";
import * as messages from "../../../src/core/transport/relay-messages.ts";
import { DatagramRelay } from "../../../src/gateway/process/relay/datagram-relay.ts";
import { LinkSources } from "../../../src/node/runtime/access/link-sources.ts";
import { Handshakes } from "../../../src/node/runtime/members/handshakes.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const detectedBy = (file: string) => ({ invariants: [], detectors: [testFile(file)] });
const RELAY = detectedBy("gateway/process/relay/datagram-relay.long");

/** What a relayed client, a web page and an expired key must not be able to do. */
export const RELAY_MUTANTS: readonly Mutant[] = [
  {
    name: "relay-takes-any-id",
    breaks: "a datagram for an unknown member is relayed",
    ...RELAY,
    apply: () => override(messages, "decodeRelayed", (decode) => (message) => [1, decode(message)[1]]),
  },
  {
    name: "relayed-client-is-member",
    breaks: "a relayed hello may be that of a member",
    ...detectedBy("node/runtime/members/handshakes"),
    apply: () =>
      override(
        Handshakes.prototype,
        "judge",
        (judge) =>
          function (this: Handshakes, hello, { host, port }, remote) {
            return judge.call(this, hello, { host, port }, remote);
          },
      ),
  },
  {
    name: "hello-hides-behind-data",
    breaks: "a hello that is joined to another packet counts",
    ...detectedBy("core/transport/packets/joined-packets"),
    apply: () => override(packets, "isDataPacket", () => () => true),
  },
  {
    name: "relayed-client-is-local",
    breaks: "a relayed client counts as a process on the gateway's host",
    ...detectedBy("node/runtime/access/link-sources"),
    apply: () =>
      override(
        LinkSources.prototype,
        "onUp",
        (onUp) =>
          function (this: LinkSources, link, { host, port }) {
            onUp.call(this, link, { host, port });
          },
      ),
  },
  {
    name: "relay-passes-wrapped-hellos",
    breaks: "a client may wrap its own hello",
    ...RELAY,
    apply: () =>
      override(
        hellos,
        "wrapHello",
        (form) =>
          (datagram, ...rest) =>
            form(datagram, ...rest) ?? datagram,
      ),
  },
  {
    name: "relay-ignores-memory",
    breaks: "a relayed client is accepted while the gateway's memory is full",
    ...RELAY,
    apply: () => override(GatewayMemory.prototype, "admits", () => () => true),
  },
  {
    name: "relay-admits-pages",
    breaks: "a WebSocket with an origin is accepted",
    ...RELAY,
    apply: () => override(DatagramRelay.prototype, "accepts", () => () => true),
  },
  {
    name: "expiry-ignores-wall-clock",
    breaks: "a key outlives its TTL by the downtime, or by the age of a backup",
    ...detectedBy("core/kv/operations/principal"),
    apply: () => override(principals, "hasExpired", (has) => (expires, timeMs) => has(expires, timeMs, 0)),
  },
];
