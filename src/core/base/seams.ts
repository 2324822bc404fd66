/** Monotonic time in ms, not wall time. The process stops if it ever runs backwards. */
export interface Clock {
  nowMs(): number;
  /** Wall-clock time in Unix milliseconds. It can jump, so no timeout or TTL may depend on it. */
  wallMs(): number;
}

/** A running timer; `cancel` may be called more than once. */
export interface Timer {
  cancel(): void;
  /** Lets the process exit before the timer fires. Absent if timers do not keep the process alive. */
  unref?(): void;
}

export interface Timers {
  /** May fire about a millisecond early. An action that compares the clock with a deadline must set the timer again. */
  after(delayMs: number, action: () => void): Timer;
  every(periodMs: number, action: () => void): Timer;
  /** Runs `action` at the end of this event loop iteration, after all pending datagrams and disk completions. */
  soon(action: () => void): void;
  /** Whether another thread in this process is running or runnable. */
  isOtherThreadBusy?(): boolean;
}

export interface Random {
  /** An integer in [0, limit). */
  below(limit: number): number;
  /** `count` fresh random bytes. */
  bytes(count: number): Uint8Array;
}

export interface Crypto {
  /** CRC-32 (IEEE) of the bytes, continued from `seed` (default 0); 0..2^32-1. */
  crc32(bytes: Uint8Array, seed?: number): number;
  /** 32 bytes. */
  sha256(bytes: Uint8Array): Uint8Array;
  /** Like `sha256`, but returns a binary string. Five times faster for short inputs. */
  sha256Text(bytes: Uint8Array): string;
  /** HMAC with SHA-256 (RFC 2104); 32 bytes. */
  hmac(key: Uint8Array, bytes: Uint8Array): Uint8Array;
  /** The X25519 key pair (RFC 7748) of a private key. Any 32 bytes are a valid private key. */
  keyPair(privateKey: Uint8Array): KeyPair;
  /**
   * The shared secret, 32 bytes. Undefined for a public key that gives the same secret with every private
   * key.
   */
  diffieHellman(own: KeyPair, publicKey: Uint8Array): Uint8Array | undefined;
  /** Set if `aead` supports only AES. A link then offers no other cipher. */
  readonly lacksChaCha?: boolean;
  /** `key` must be 32 bytes. */
  aead(cipher: Cipher, key: Uint8Array): Aead;
}

/** An X25519 key pair, 32 bytes each. */
export interface KeyPair {
  readonly publicKey: Uint8Array;
  readonly privateKey: Uint8Array;
}

export const CIPHERS = ["chacha20-poly1305", "aes-256-gcm"] as const;
export type Cipher = (typeof CIPHERS)[number];

/** Length of X25519, pre-shared and cipher keys. */
export const KEY_BYTES = 32;
/** Authentication tag length. */
export const TAG_BYTES = 16;
export const NONCE_BYTES = 12;

/** A keyed AEAD cipher. Nonces must never be reused for encryption. */
export interface Aead {
  /**
   * Fills `sealed` with the ciphertext, which is as long as `plaintext`, and then the tag. `sealed` and
   * `plaintext` may share memory.
   */
  seal(nonce: Uint8Array, associated: Uint8Array, plaintext: Uint8Array, sealed: Uint8Array): void;
  /** Returns the plaintext, or undefined if authentication fails. Either way it may overwrite `sealed`. */
  open(nonce: Uint8Array, associated: Uint8Array, sealed: Uint8Array): Uint8Array | undefined;
}

/**
 * A host and a port, 1..65,535. In datagrams the host is an IP address as text; users may also write a name. A client's
 * endpoint can also have the URL of a gateway as its host, and the port 0.
 */
export interface Address {
  readonly host: string;
  readonly port: number;
  /** For a received datagram: the local IP address that it was sent to, if known. Replies are sent from that address. */
  readonly via?: string;
  /** For a hello that a gateway has relayed: the IP address of the client. */
  readonly client?: string;
}

/**
 * Resolves a host to its IP addresses, or to an empty list if the name is unknown. `done` may be called synchronously.
 * It always is for an IP address, which is returned in canonical form.
 */
export type Lookup = (host: string, done: (addresses: readonly string[]) => void) => void;

export type DatagramHandler = (datagram: Uint8Array, from: Address) => void;

/**
 * Sends datagrams from a separate socket and reports the replies shortly after. `error` is the system error code, such
 * as ECONNREFUSED, if the cause of a delivery failure is known.
 */
export type Probe = (
  to: Address,
  datagrams: readonly Uint8Array[],
  done: (answers: readonly Uint8Array[], error: string | undefined) => void,
) => void;

export interface Network {
  /** The caller may reuse the buffer when this returns. A lost datagram is not reported. */
  send(to: Address, datagram: Uint8Array): void;
  /**
   * Sends packets stored back to back, each of `packetBytes` except for a shorter last one. If this is supported, the
   * handler may also receive several packets from one sender in a single datagram.
   */
  readonly sendJoined?: ((to: Address, packets: Uint8Array, packetBytes: number) => void) | undefined;
  /**
   * Opens a dedicated connected socket for a peer. Other traffic then cannot delay or displace its datagrams, and
   * `onRefused` is called if its port is unreachable. Returns a function that disconnects.
   */
  connectTo?(peer: Address, onRefused: () => void): () => void;
  /** The handler owns the memory of each datagram. */
  onDatagram(handler: DatagramHandler): void;
  /** Size of the receive buffer that the system granted, in bytes of kernel memory. */
  readonly receiveBufferBytes: number;
  readonly local: Address;
  /** Set if the datagrams travel over a stream. */
  readonly stream?: StreamState;
  close(): void;
}

export interface StreamState {
  /** How long the stream itself takes for a round trip now. A node that is silent for no longer may have answered at once. */
  readonly delayMs: number;
  /** Why no stream is open, if an attempt has failed. */
  readonly problem: string | undefined;
}

/** A reliable, ordered message channel to another local process. */
export interface MessageStream {
  /** Queues a message made of these two parts. Neither may be modified afterwards. The stream takes over the loan of a lent body. */
  send(head: Uint8Array, body: Uint8Array): void;
  /** Sends the queued messages, so that all messages of an iteration share one system call. */
  flush(): void;
  readonly unsentBytes: number;
  /** Calls the handler when a large send backlog has drained. A stream without it has to be polled. */
  onDrain?(handler: () => void): void;
  /** Messages are buffered until a handler is set, which takes ownership. An empty one means that the peer exited. */
  onMessage(handler: (message: Uint8Array) => void): void;
}

export interface FileSystemSpace {
  /** Bytes available to this process. */
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Absent if the file system sets no limit. */
  readonly freeInodes?: number;
}

/** Space on the file system that holds the states and snapshots. If there are several, the fullest is reported. */
export interface DiskSpace extends FileSystemSpace {
  /** Log file size, including free pages. */
  readonly logFileBytes: number;
  /** Present if the log is on another file system. */
  readonly logDisk?: FileSystemSpace;
}

/** Exits immediately without sending any more messages. `reason` is a one-line log message. Never returns. */
export type Fatal = (reason: string, cause?: unknown) => never;
