import { hinted, ProgramError, usageError } from "../../../core/base/program-error.ts";

/** Loaded on demand, because its curves take a while to set up. */
const age = () => import("age-encryption");

/** A byte sink. `end` resolves once everything has been written. */
export interface ByteOutput {
  write(bytes: Uint8Array): Promise<void>;
  end(): Promise<void>;
}

/** The private keys in the text of a file that `age-keygen` wrote. An error begins with `source`. */
export async function identitiesIn(text: string, source: string): Promise<readonly string[]> {
  const identities = text.match(/^AGE-SECRET-KEY-\S+/gm) ?? [];
  const { identityToRecipient } = await age();
  const parsed = await Promise.allSettled(identities.map((identity) => identityToRecipient(identity)));
  if (parsed.length > 0 && parsed.every(({ status }) => status === "fulfilled")) return identities;
  throw usageError(`${source} has no valid private key; specify the file that age-keygen wrote`);
}

/** Throws a usage error naming `source` unless all are age public keys. It never quotes them, in case one is private. */
export async function refuseInvalidRecipients(recipients: readonly string[], source: string): Promise<void> {
  if (recipients.length === 0) return;
  const encrypter = new (await age()).Encrypter();
  try {
    for (const recipient of recipients) encrypter.addRecipient(recipient);
  } catch (cause) {
    const message = `${source} expects age public keys, which begin with age1; age-keygen creates one`;
    throw new ProgramError(message, { reason: "usage", code: "usage", cause });
  }
}

/** Encrypts what is written, and passes it on to `write`. Without recipients it passes the bytes on as they are. */
export async function encrypting(
  recipients: readonly string[],
  write: ByteOutput["write"],
): Promise<ByteOutput> {
  if (recipients.length === 0) return { write, end: async () => undefined };
  const encrypter = new (await age()).Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const written = (await encrypter.encrypt(readable)).pipeTo(new WritableStream({ write }));
  // A failure also rejects the next call of the writer.
  written.catch(() => undefined);
  const writer = writable.getWriter();
  return {
    write: (bytes) => writer.write(bytes),
    end: async () => void (await Promise.all([written, writer.close()])),
  };
}

/** The content of an encrypted file. */
export async function* decrypted(
  path: string,
  stored: AsyncIterable<Uint8Array>,
  identities: readonly string[],
): AsyncGenerator<Uint8Array> {
  if (identities.length === 0)
    throw hinted("identity", usageError(`'${path}' is encrypted: specify its private key file`));
  const decrypter = new (await age()).Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  const pieces = stored[Symbol.asyncIterator]();
  const file = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const next = await pieces.next();
      if (next.done === true) controller.close();
      else controller.enqueue(next.value);
    },
  });
  try {
    yield* await decrypter.decrypt(file).catch((cause: unknown) => {
      const message = `no key in --identity can decrypt '${path}': specify the private key to which it was encrypted`;
      throw new ProgramError(message, { reason: "usage", code: "wrong_identity", cause });
    });
  } finally {
    await pieces.return?.();
  }
}
