import t from "tap";
import { fromHex } from "../../../../src/core/base/bytes.ts";
import {
  IK_PSK2,
  IN_PSK0,
  NN_PSK0,
  NoiseHandshake,
  type Pattern,
} from "../../../../src/core/transport/handshake/noise.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";

const crypto = new SystemCrypto();

function bytes(hex: string): Uint8Array {
  const found = fromHex(hex);
  if (found === undefined) throw new Error(`${hex} is no hexadecimal text`);
  return found;
}

/** From vectors/cacophony.txt of github.com/haskell-cryptography/cacophony, which is in the public domain. */
const PROLOGUE = bytes("4a6f686e2047616c74");
const PSK = bytes("54686973206973206d7920417573747269616e20706572737065637469766521");
const INITIATOR = {
  own: crypto.keyPair(bytes("e61ef9919cde45dd5f82166404bd08e38bceb5dfdfded0a34c8df7ed542214d1")),
  ephemeral: crypto.keyPair(bytes("893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a")),
};
const RESPONDER = {
  own: crypto.keyPair(bytes("4a3acbfdb163dec651dfa3194dece676d437029c62a408b4c5ea9114246e4893")),
  ephemeral: crypto.keyPair(bytes("bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b")),
};
const PAYLOADS = [
  "4c756477696720766f6e204d69736573",
  "4d757272617920526f746862617264",
  "462e20412e20486179656b",
  "4361726c204d656e676572",
].map(bytes);

const VECTORS = [
  {
    pattern: IK_PSK2,
    ciphertexts: [
      "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79445a1baf339186d7867062b0dd31f5de322d370165d217939b" +
        "2b7ed9e2bae7840458ea65c2ce1554e0e8077fe7334c4bd514c658fd04d97b86d216f58f59714a7e24144155045c8f36bed85a2cb0fd9af7",
      "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f1448088432fe8d675e949799d2a968211a66cc7ba2b0f4cad8eda3c2bd37eae737bbf88",
      "38cbf3835c78b7802df0dd0d9640ff8575debd0cb61cfb52590da1",
      "ffc365ff6955fc66c5d809b31ac995f812c5770bd29f0df12f0ffd",
    ],
  },
  {
    pattern: NN_PSK0,
    ciphertexts: [
      "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79447c37a89fc17813788d30df2d59501d6066f5f8aecc3406bbd9829f2d24a531b1",
      "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f1448088432f29d79368ef9de4e1ae7a362fb05bf0ad668e026bf5714554497b3a720461",
      "7c01e898a6201f36aecee532e29cd0b7f8ffa29d3366ad0dce39a6",
      "a9ff535aace3db6a1da1a7fb00fe2de2622bb373abad9fb42c00e0",
    ],
  },
  // That file has no vector for INpsk0, which clients use. These two differ from it only in the position of "psk".
  {
    pattern: withPskAfter(1),
    ciphertexts: [
      "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c794446ad262d7537818461145e5bc0a7af26a773dcd49c549b78" +
        "e5dda261b7fa6afe8be57a6a7d5c843b02f912870f5938f26ebf96ef8853310516dcd5c310e4ec932672cd1425a034c61a56fa5c4a8990f6",
      "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843ccda5fd98820a880124043f94658c21a3a42f77a80a9d893729caa644c199a",
      "6872bbb57a75d24fba954036b06065591dd6cdad8cc23ac9d5474c",
      "379b3f4c78a227d56d8204439c33d9d49454f68c9b63862af5bb49",
    ],
  },
  {
    pattern: withPskAfter(2),
    ciphertexts: [
      "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c794419b6ed3a141e3a362745acaeed26e8eb9275a2fda4207610" +
        "7c13391ac6e7188cdc5d3ec631d7009e255bb41c2ad01b5266e2ce343d4ce09c72828fdda69dfd4ccbd57deb1d4d3b73b32d7a91a1bf26b4",
      "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843b0e8b564d08abfb50512b4a42993c22f5729251c8c4be44e7e4e13e9daff42",
      "83ee9b80cb737cfe838e020536f7db4857164ce9076020dccb5a22",
      "a5d3aa25500b6c4f4dbd2b8fa82c88b76792c2b2f6149a26ee4693",
    ],
  },
];

/** Moves the first token of the clients' pattern to the end of a message, so that the vectors check its tokens too. */
function withPskAfter(message: 1 | 2): Pattern {
  const [hello, reply] = IN_PSK0.messages;
  const [psk, rest] = [hello.slice(0, 1), hello.slice(1)];
  return {
    ...IN_PSK0,
    name: IN_PSK0.name.replace("psk0", `psk${message}`),
    messages: message === 1 ? [[...rest, ...psk], reply] : [rest, [...reply, ...psk]],
  };
}

function sides(pattern: Pattern, changes: { psk?: Uint8Array; prologue?: Uint8Array } = {}) {
  const isMutual = pattern === IK_PSK2;
  const initiator = new NoiseHandshake(crypto, pattern, PROLOGUE, {
    role: "initiator",
    psk: PSK,
    ephemeral: INITIATOR.ephemeral,
    own: pattern === NN_PSK0 ? undefined : INITIATOR.own,
    ...(isMutual ? { remoteStatic: RESPONDER.own.publicKey } : {}),
  });
  const responder = new NoiseHandshake(crypto, pattern, changes.prologue ?? PROLOGUE, {
    role: "responder",
    psk: changes.psk ?? PSK,
    ephemeral: RESPONDER.ephemeral,
    ...(isMutual ? { own: RESPONDER.own } : {}),
  });
  return { initiator, responder };
}

for (const { pattern, ciphertexts } of VECTORS) {
  t.test(`${pattern.name} gives the published messages and keys`, async (t) => {
    const { initiator, responder } = sides(pattern);
    const [first, second, third, fourth] = PAYLOADS as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
    const hello = initiator.write(first) ?? first;
    t.equal(hello.toHex(), ciphertexts[0]);
    t.same(responder.read(hello), first);
    const reply = responder.write(second) ?? second;
    t.equal(reply.toHex(), ciphertexts[1]);
    t.same(initiator.read(reply), second);
    t.same(initiator.split(), responder.split());
    const nonce = new Uint8Array(12);
    for (const [index, payload] of [third, fourth].entries()) {
      const sealed = new Uint8Array(payload.length + 16);
      crypto
        .aead("aes-256-gcm", initiator.split()[index] as Uint8Array)
        .seal(nonce, new Uint8Array(0), payload, sealed);
      t.equal(sealed.toHex(), ciphertexts[index + 2]);
    }
    if (pattern !== NN_PSK0) t.same(responder.remoteStatic, INITIATOR.own.publicKey);
  });

  t.test(`${pattern.name}: a changed, cut or foreign message is refused and changes nothing`, async (t) => {
    const { initiator, responder } = sides(pattern);
    const hello = initiator.write(PAYLOADS[0] as Uint8Array) as Uint8Array;
    for (let length = 0; length < hello.length; length++) {
      t.equal(responder.read(hello.subarray(0, length)), undefined);
    }
    t.same(responder.read(hello), PAYLOADS[0]);
    const reply = responder.write(PAYLOADS[1] as Uint8Array) as Uint8Array;
    for (let at = 0; at < reply.length; at++) {
      const changed = reply.slice();
      changed[at] = (changed[at] as number) ^ 1;
      t.equal(initiator.read(changed), undefined);
    }
    t.same(initiator.read(reply), PAYLOADS[1]);
    t.same(initiator.split(), responder.split());
  });

  t.test(`${pattern.name}: another pre-shared key or another prologue never agrees`, async (t) => {
    for (const change of [{ psk: new Uint8Array(32) }, { prologue: Uint8Array.of(1) }]) {
      const { initiator, responder } = sides(pattern, change);
      const hello = initiator.write(PAYLOADS[0] as Uint8Array) as Uint8Array;
      const isRead = responder.read(hello) !== undefined;
      const reply = isRead ? responder.write(PAYLOADS[1] as Uint8Array) : undefined;
      t.ok(reply === undefined || initiator.read(reply) === undefined);
    }
  });
}

t.test("a low-order public key yields no shared secret", async (t) => {
  const one = Uint8Array.from({ length: 32 }, (_, index) => (index === 0 ? 1 : 0));
  for (const key of [new Uint8Array(32), one]) {
    t.equal(crypto.diffieHellman(INITIATOR.ephemeral, key), undefined);
    const keys = { role: "initiator", psk: PSK, own: INITIATOR.own, ephemeral: INITIATOR.ephemeral } as const;
    const handshake = new NoiseHandshake(crypto, IK_PSK2, PROLOGUE, { ...keys, remoteStatic: key });
    t.equal(handshake.write(new Uint8Array(0)), undefined);
  }
});
