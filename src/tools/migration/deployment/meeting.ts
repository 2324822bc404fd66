import { once } from "node:events";
import { type FileHandle, open } from "node:fs/promises";
import type { IncomingMessage, RequestListener } from "node:http";
import { createServer, request, type Server } from "node:https";
import { isIP } from "node:net";
import { pipeline } from "node:stream/promises";
import { z } from "zod";
import type { Job } from "../../../core/base/job.ts";
import { localError, ProgramError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { joinedUpTo } from "../../../system/files/text-file.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { showDuration } from "../../../system/text/duration.ts";
import type { Migration } from "./machine.ts";
import { OFFER } from "./member-file.ts";
import { type PlannedMember, peerAddress } from "./plan-file.ts";

// The commands of a migration coordinate over etcd's peer port, which is free while etcd is stopped and already open in
// the firewalls. Each keeps a note of its progress. A waiting command exchanges notes with the others, so no leader is
// needed. TLS, with the plan's secret as the pre-shared key, encrypts and authenticates all traffic.

const NOTE = z.object({
  name: z.string(),
  direction: z.enum(["to kvd", "back to etcd"]),
  offer: OFFER.optional(),
  /** The machine passed the rollback checks. */
  isReady: z.boolean().optional(),
  /** Its etcd listener is closed. */
  isClosed: z.boolean().optional(),
  /** The revision of the etcd snapshot that it serves. */
  fileRevision: z.number().optional(),
  /** The data has been restored to etcd on that machine. */
  isDone: z.boolean().optional(),
  /** The hash of the restored file. */
  restored: z.string().optional(),
  failure: z.string().optional(),
});
type Note = z.infer<typeof NOTE>;

/** Data served to other machines: a file, and the tail of etcd's log. */
interface Served {
  readonly file?: FileHandle;
  readonly log?: Buffer | undefined;
}

interface MeetingOptions {
  readonly self: Pick<Note, "name" | "direction">;
  /** Keyed by name, including this machine. */
  readonly addresses: ReadonlyMap<string, Address>;
  readonly secret: Uint8Array;
  /** Timeout for unresponsive machines. */
  readonly waitMsMax: number;
  readonly job: Job;
}

/** Coordination among `members`, with `own` as the local member. */
export function meetingOf(
  { plan, waitMsMax, job }: Migration,
  members: readonly PlannedMember[],
  own: PlannedMember,
  direction: Note["direction"],
): MeetingOptions {
  const addresses = new Map(members.map(({ name, peer_url }) => [name, peerAddress(peer_url)]));
  return {
    self: { name: own.name, direction },
    addresses,
    secret: Buffer.from(plan.secret, "hex"),
    waitMsMax,
    job,
  };
}

/** This cipher suite does not use certificates, so the pre-shared key is always required. */
const TLS = { ciphers: "ECDHE-PSK-CHACHA20-POLY1305", maxVersion: "TLSv1.2" } as const;
const ASK_EVERY_MS = 100;
const ANSWER_MS = 5_000;
const PIECE_BYTES = 256 * 1024;
const NOTE_BYTES_MAX = 64 * 1024;

/** The local side of the coordination protocol. Methods reject with a ProgramError. */
export class Meeting {
  readonly #options: MeetingOptions;
  readonly #server: Server;
  readonly #notes = new Map<string, Note>();
  /** Why the last request to a machine failed. */
  readonly #silences = new Map<string, string>();
  #own: Note;
  #served: Served = {};

  private constructor(options: MeetingOptions) {
    this.#options = options;
    this.#own = options.self;
    const answer: RequestListener = (asked, response) => {
      const { file, log } = this.#served;
      const answering =
        asked.method === "GET" && file !== undefined
          ? pipeline(asked.url === "/log" ? [log ?? ""] : piecesOf(file), response)
          : this.#hear(asked).then(() => response.end(JSON.stringify(this.#own)));
      answering.catch(() => response.destroy());
    };
    this.#server = createServer({ ...TLS, pskCallback: () => options.secret }, answer);
  }

  /** Rejects if this machine could not listen. */
  static async tryPort(options: MeetingOptions): Promise<void> {
    const meeting = new Meeting(options);
    await meeting.#listen();
    meeting.#server.close().closeAllConnections();
  }

  /** Listens for the duration of `use`. The other machines are notified when it completes or fails. */
  static async during<Value>(
    options: MeetingOptions,
    use: (meeting: Meeting) => Promise<Value>,
  ): Promise<Value> {
    const meeting = new Meeting(options);
    await meeting.#listen();
    try {
      return await use(meeting);
    } catch (error) {
      const isOwn = !(error instanceof ProgramError && error.code === "other_machine");
      const failure = options.job.signal.aborted ? "it was interrupted" : (error as Error).message;
      if (isOwn) meeting.tell({ failure });
      throw error;
    } finally {
      await Promise.all(meeting.#others().map((name) => meeting.#exchange(name)));
      meeting.#server.close();
      meeting.#server.closeAllConnections();
      await meeting.#served.file?.close();
    }
  }

  /** Adds to this machine's note. */
  tell(news: Partial<Note>): void {
    this.#own = { ...this.#own, ...news };
  }

  /** The file is opened now, because a request may arrive while root acts as a user who cannot open it. */
  async serve(path: string, log?: Buffer): Promise<void> {
    this.#served = { file: await open(path), log };
  }

  /** Waits until `pick` returns a value for each machine in `names`, and returns the values in order. */
  async gather<Found>(
    what: string,
    pick: (note: Note) => Found | undefined,
    names: readonly string[] = [...this.#options.addresses.keys()],
  ): Promise<ReadonlyMap<string, Found>> {
    const { job, waitMsMax } = this.#options;
    const heardMs = new Map(names.map((name) => [name, performance.now()]));
    for (;;) {
      const notes = [this.#own, ...this.#notes.values()];
      const found = new Map(
        names.flatMap((name) => {
          const note = notes.find((one) => one.name === name);
          const value = note && pick(note);
          return value === undefined ? [] : [[name, value] as const];
        }),
      );
      const missing = names.filter((name) => !found.has(name));
      if (missing.length === 0) return found;
      this.#refuseFailed();
      job.onProgress(
        undefined,
        `waiting until ${missing.join(", ")} ${missing.length === 1 ? "has" : "have"} ${what}`,
      );
      const silent = missing.filter((name) => performance.now() - (heardMs.get(name) ?? 0) > waitMsMax);
      if (silent.length > 0) throw this.#silenceOf(silent);
      await Promise.all(
        missing.map(async (name) => (await this.#exchange(name)) && heardMs.set(name, performance.now())),
      );
      await pause(ASK_EVERY_MS, job.signal);
    }
  }

  /** Data served by another machine. */
  async *fetch(name: string, what: keyof Served = "file"): AsyncGenerator<Uint8Array> {
    const { job, waitMsMax } = this.#options;
    let bytes = 0;
    try {
      for await (const piece of await this.#ask(name, waitMsMax, `/${what}`)) {
        job.signal.throwIfAborted();
        bytes += piece.length;
        job.onProgress(undefined, `fetched ${Math.floor(bytes / 2 ** 20)} MiB from ${name}`);
        yield piece;
      }
    } catch (cause) {
      const message = `${name} stopped sending its file after ${bytes} bytes: repeat the command on all machines`;
      throw new ProgramError(message, { reason: "notApplied", code: "unreached", cause });
    }
  }

  async #listen(): Promise<void> {
    const { host = "", port = 0 } = this.#options.addresses.get(this.#own.name) ?? {};
    const listen = (at: string | undefined) => once(this.#server.listen(port, at), "listening");
    try {
      // A host name may resolve to loopback locally, and an address behind NAT cannot be bound.
      await listen(isIP(host) === 0 ? undefined : host).catch((error: NodeJS.ErrnoException) =>
        error.code === "EADDRNOTAVAIL" ? listen(undefined) : Promise.reject(error),
      );
    } catch (cause) {
      const message = `cannot listen on TCP port ${port}: ${(cause as NodeJS.ErrnoException).code}; stop etcd, or the other kvadm migrate on this machine`;
      throw localError("port", message, cause);
    }
  }

  #others(): readonly string[] {
    return [...this.#options.addresses.keys()].filter((name) => name !== this.#own.name);
  }

  /** Whether the machine responded. */
  async #exchange(name: string): Promise<boolean> {
    try {
      if ((await this.#hear(await this.#ask(name, ANSWER_MS, "/", JSON.stringify(this.#own)))) === name)
        return true;
      this.#silences.set(name, "a different member responds at that address");
    } catch (error) {
      const { code = "no answer" } = error as NodeJS.ErrnoException;
      this.#silences.set(
        name,
        /EPROTO|SSL/.test(code) ? "etcd is still running there, or it uses a different plan" : code,
      );
    }
    return false;
  }

  /** Returns the sender's name. */
  async #hear(message: IncomingMessage): Promise<string> {
    const bytes = await joinedUpTo(message, NOTE_BYTES_MAX, () => new Error("the note is too long"));
    const note = NOTE.parse(JSON.parse(Buffer.from(bytes).toString()));
    if (this.#others().includes(note.name)) this.#notes.set(note.name, note);
    return note.name;
  }

  async #ask(name: string, idleMs: number, path: string, note?: string): Promise<IncomingMessage> {
    const { addresses, secret } = this.#options;
    const keyed = { ...TLS, pskCallback: () => ({ psk: secret, identity: "kvadm move" }) };
    const method = note === undefined ? "GET" : "POST";
    const options = { ...addresses.get(name), ...keyed, method, path, agent: false, timeout: idleMs };
    const sent = request({ ...options, checkServerIdentity: () => undefined });
    // An error after the response has started also aborts the response.
    sent.on("timeout", () => sent.destroy()).on("error", () => undefined);
    const [response] = await once(sent.end(note), "response");
    return response;
  }

  #refuseFailed(): void {
    for (const { name, direction, failure } of this.#notes.values()) {
      const reason = direction === this.#own.direction ? failure : `it is migrating ${direction}`;
      if (reason !== undefined)
        throw new ProgramError(`${name} cannot continue: ${reason}`, {
          reason: "notApplied",
          code: "other_machine",
        });
    }
  }

  #silenceOf(names: readonly string[]): ProgramError {
    const { addresses, waitMsMax } = this.#options;
    const told = [...addresses]
      .filter(([name]) => names.includes(name))
      .map(([name, address]) => `${name} at ${formatEndpoint(address)} (${this.#silences.get(name)})`);
    const message = `no response from ${told.join(", ")} within ${showDuration(waitMsMax)}: run the command on all machines concurrently`;
    return new ProgramError(message, { reason: "notApplied", code: "unreached" });
  }
}

/** Unlike a stream, this leaves the file open for the next reader. */
async function* piecesOf(file: FileHandle): AsyncGenerator<Uint8Array> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(PIECE_BYTES), { position });
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
