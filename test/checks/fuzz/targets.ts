import type { GroupId } from "../../../src/core/base/ids.ts";
import { TAG_BYTES } from "../../../src/core/base/seams.ts";
import { readGreeting } from "../../../src/core/transport/handshake/handshake.ts";
import { AckBlock } from "../../../src/core/transport/packets/ack-ranges.ts";
import { inspectFrames } from "../../../src/core/transport/packets/frame.ts";
import {
  PACKET_OFFSET,
  PACKET_TYPE,
  receiverOf,
  writeHeader,
} from "../../../src/core/transport/packets/packet.ts";
import { ChecksumProtection } from "../../../src/core/transport/packets/protection.ts";
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
} from "../../../src/core/wire/client-codec.ts";
import {
  decodeHello,
  decodeHelloReply,
  encodeHello,
  encodeHelloReply,
} from "../../../src/core/wire/members/hello-codec.ts";
import { decodePeer, encodePeer } from "../../../src/core/wire/members/peer-codec.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";
import { fc } from "../../framework/fast-check.ts";
import { reply, request } from "../../framework/fixtures/arbitraries.ts";
import { hello, helloReply } from "../../framework/fixtures/hello-arbitraries.ts";
import { message } from "../../framework/fixtures/message-arbitraries.ts";
import { encrypted, PRINCIPAL } from "../../framework/simulation/encrypted-endpoint.ts";
import { LossyWorld, numbered } from "../../framework/simulation/lossy-world.ts";
import { ETCD_FILE_TARGET } from "./etcd-file-target.ts";

/** A reader of untrusted bytes. It may refuse them, but must not throw or retain them. */
export interface Target {
  readonly name: string;
  /** Valid inputs, from which the mutations are made. */
  readonly samples: readonly Uint8Array[];
  /** Returns whether it accepted the input. */
  run(input: Uint8Array): boolean;
}

const SAMPLES = { numRuns: 200 };

/**
 * The first packet number of the lying peer, and how many of its packets a link gets: a link ignores messages that it
 * has seen.
 */
const LYING_FROM = 1000;
const LIES_PER_LINK = 50;

/** The two ends of a link that has carried something, and all that they sent each other. */
function recordedLink(security: "plain" | "encrypted") {
  const world = security === "plain" ? new LossyWorld(1) : new LossyWorld(1, encrypted(PRINCIPAL));
  const samples: Uint8Array[] = [];
  world.filter = (_from, _to, datagram) => samples.push(datagram.slice()) > 0;
  const { a, b } = world.pair();
  for (let index = 0; index < 20; index++) a.endpoint.sendMessage(a.link, numbered(index, 50 + 200 * index));
  world.run(500);
  world.filter = () => true;
  return { world, a, b, samples };
}

/** Datagrams at a whole endpoint, from the peer's address and from others. */
function endpointTarget(security: "plain" | "encrypted"): Target {
  const { world, a, b, samples } = recordedLink(security);
  const checksum = new ChecksumProtection(world.crypto);
  let count = 0;
  return {
    name: `datagrams, ${security}`,
    samples,
    run: (input) => {
      count++;
      // Half of them get a valid checksum, to reach the code after that check.
      if (count % 2 === 0 && input.length >= 28) checksum.seal(input, input.length - 16);
      // The frame target covers a plain link's peer. Here its input would end the link.
      const isPeer = security === "encrypted" && count % 4 < 2;
      b.endpoint.receive(input, isPeer ? a.address : { host: "10.9.9.9", port: 9 }, world.nowMs);
      if (count % 100 === 0) world.run(1);
      return b.payloads.length > 20;
    },
  };
}

/** Well-formed packets with content that no honest peer sends. They may break their own link, but nothing else. */
function lyingPeerTarget(): Target {
  const { world, a, b, samples } = recordedLink("plain");
  const checksum = new ChecksumProtection(world.crypto);
  let connection = 0;
  let number = 0;
  let { link } = b;
  const reconnect = (): void => {
    world.filter = (from, _to, datagram) => {
      if (from === a.address && datagram[PACKET_OFFSET.type] === PACKET_TYPE.data)
        connection = receiverOf(datagram);
      return true;
    };
    b.endpoint.close(link);
    a.endpoint.connect(b.address, new Uint8Array(0), world.nowMs);
    const { length } = b.ups;
    if (!world.runUntil(() => b.ups.length > length, 5000)) throw new Error("no new link comes up");
    // The honest peer's packets have lower numbers.
    number = LYING_FROM;
    ({ link } = b);
    for (const host of [a, b]) host.forget();
  };
  reconnect();
  return {
    name: "packets of a lying peer",
    samples: samples
      .filter((datagram) => datagram[PACKET_OFFSET.type] === PACKET_TYPE.data)
      .map((datagram) => datagram.subarray(PACKET_OFFSET.payload, -TAG_BYTES)),
    run: (input) => {
      const length = PACKET_OFFSET.payload + input.length;
      const packet = new Uint8Array(length + TAG_BYTES);
      writeHeader(packet, { type: PACKET_TYPE.data, receiver: connection, number: number++ });
      packet.set(input, PACKET_OFFSET.payload);
      b.endpoint.receive(checksum.seal(packet, length), a.address, world.nowMs);
      if (number % 20 === 0) world.run(1);
      const isTaken = b.payloads.length > 0;
      if (b.downs.length > 0 || number === LYING_FROM + LIES_PER_LINK) reconnect();
      b.forget();
      return isTaken;
    },
  };
}

/** Fuzzes the payload of an opened packet. */
function payloadTarget(): Target {
  const { samples } = recordedLink("plain");
  const checksum = new ChecksumProtection(new SystemCrypto());
  const block = new AckBlock();
  return {
    name: "frames and greetings",
    samples: samples.map((datagram) => checksum.open(datagram) ?? datagram),
    run: (input) => {
      const frames = block.read(input, 0);
      const isRead = readGreeting(input) !== undefined;
      return isRead || (frames >= 0 && inspectFrames(input, frames) !== "malformed");
    },
  };
}

function decoderTarget(
  name: string,
  decode: (bytes: Uint8Array) => object | string,
  samples: readonly Uint8Array[],
): Target {
  return { name, samples, run: (input) => typeof decode(input) !== "string" };
}

export async function openTargets(): Promise<readonly Target[]> {
  const peers = (await fc.sample(message, SAMPLES)).map((one) => encodePeer(0 as GroupId, one));
  const requests = (await fc.sample(request, SAMPLES)).map(encodeRequest);
  const replies = (await fc.sample(reply, SAMPLES)).map(encodeReply);
  return [
    endpointTarget("plain"),
    endpointTarget("encrypted"),
    lyingPeerTarget(),
    payloadTarget(),
    ETCD_FILE_TARGET,
    decoderTarget("messages of members", decodePeer, peers),
    decoderTarget("requests", decodeRequest, requests),
    decoderTarget("replies", decodeReply, replies),
    decoderTarget("hellos", decodeHello, (await fc.sample(hello, SAMPLES)).map(encodeHello)),
    decoderTarget(
      "answers to hellos",
      decodeHelloReply,
      (await fc.sample(helloReply, SAMPLES)).map(encodeHelloReply),
    ),
  ];
}
