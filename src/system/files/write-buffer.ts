const BUFFER_BYTES = 512 * 1024;

/** Collects small writes in one buffer, which it reuses. Each call must wait for the previous one. */
export class WriteBuffer {
  readonly #buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  readonly #drain: (bytes: Uint8Array) => Promise<void>;
  #length = 0;

  /** `drain` must not use its argument after it has resolved. */
  constructor(drain: (bytes: Uint8Array) => Promise<void>) {
    this.#drain = drain;
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + BUFFER_BYTES - this.#length);
      this.#buffer.set(part, this.#length);
      this.#length += part.length;
      at += part.length;
      if (this.#length === BUFFER_BYTES) await this.flush();
    }
  }

  async flush(): Promise<void> {
    if (this.#length > 0) await this.#drain(this.#buffer.subarray(0, this.#length));
    this.#length = 0;
  }
}
