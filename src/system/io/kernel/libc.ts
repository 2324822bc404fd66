import { createRequire } from "node:module";
import { promisify } from "node:util";
import type Koffi from "koffi";

/** The argument of `sendmsg`, for one buffer and one control message with a 16-bit value. */
export interface MessageHeader {
  readonly name: Uint8Array;
  readonly nameBytes: number;
  readonly parts: { readonly bytes: Uint8Array; readonly length: number };
  readonly partCount: 1;
  readonly control: {
    readonly length: number;
    readonly level: number;
    readonly type: number;
    readonly value: number;
  };
  readonly controlBytes: number;
  readonly flags: 0;
}

/** C library functions. On failure, each returns a negative number and sets `errno`. */
export interface Libc {
  _exit(code: number): void;
  flock(descriptor: number, operation: number): number;
  /** Runs on the thread pool, so `errno` does not apply. */
  fallocate(descriptor: number, mode: number, offset: number, bytes: number): Promise<number>;
  setuid(id: number): number;
  seteuid(id: number): number;
  setgid(id: number): number;
  setegid(id: number): number;
  setgroups(count: number, groups: Uint32Array): number;
  initgroups(user: string, group: number): number;
  socket(family: number, type: number, protocol: number): number;
  setsockopt(
    ...args: [descriptor: number, level: number, name: number, value: Int32Array, bytes: 4 | 8]
  ): number;
  sendmsg(descriptor: number, header: MessageHeader, flags: number): number;
  sendto(
    ...args: [
      descriptor: number,
      text: Uint8Array,
      bytes: number,
      flags: number,
      to: Uint8Array,
      toBytes: number,
    ]
  ): number;
  /** Returns 1 for a valid address. */
  inet_pton(family: number, text: string, address: Uint8Array): number;
  /** Returns free pages to the system. Only the GNU C library has it. */
  readonly malloc_trim: ((keptBytes: number) => number) | undefined;
  /** Only Linux has these. */
  readonly attributes: AttributeCalls | undefined;
  errno(): number;
  /** The sizes of a `MessageHeader`'s control message on this machine, without and with its padding. */
  readonly controlBytes: readonly [length: number, padded: number];
}

export interface AttributeCalls {
  list(path: string, names: Uint8Array, bytes: number): number;
  get(path: string, name: string, value: Uint8Array, bytes: number): number;
  set(...args: [path: string, name: string, value: Uint8Array, bytes: number, flags: 0]): number;
  remove(path: string, name: string): number;
  ioctl(descriptor: number, request: number, value: Int32Array): number;
}

let loaded: Libc | undefined;

/** The first call takes about 15 ms. Throws on a platform for which `koffi` has no binary. */
export function libc(): Libc {
  loaded ??= declare(loadKoffi());
  return loaded;
}

function loadKoffi(): typeof Koffi {
  try {
    return createRequire(import.meta.url)("koffi") as typeof Koffi;
  } catch (cause) {
    throw new Error("cannot load the koffi package; reinstall kvd with its optional dependencies", { cause });
  }
}

function declare(koffi: typeof Koffi): Libc {
  const library = koffi.load(null);
  const part = koffi.struct({ bytes: "void *", length: "size_t" });
  const control = koffi.struct({ length: "size_t", level: "int", type: "int", value: "uint16_t" });
  const header = koffi.struct({
    name: "void *",
    nameBytes: "uint32_t",
    parts: koffi.pointer(part),
    partCount: "size_t",
    control: koffi.pointer(control),
    controlBytes: "size_t",
    flags: "int",
  });
  return {
    _exit: library.func("void _exit(int)"),
    flock: library.func("int flock(int, int)"),
    fallocate:
      ifPresent(
        () => promisify(library.func("int fallocate(int, int, long, long)").async) as Libc["fallocate"],
      ) ?? (async () => -1),
    setuid: library.func("int setuid(uint32_t)"),
    seteuid: library.func("int seteuid(uint32_t)"),
    setgid: library.func("int setgid(uint32_t)"),
    setegid: library.func("int setegid(uint32_t)"),
    setgroups: library.func("int setgroups(size_t, void *)"),
    initgroups: library.func("int initgroups(const char *, uint32_t)"),
    socket: library.func("int socket(int, int, int)"),
    setsockopt: library.func("int setsockopt(int, int, int, void *, uint32_t)"),
    sendmsg: library.func("sendmsg", "long", ["int", koffi.pointer(header), "int"]),
    sendto: library.func("long sendto(int, void *, size_t, int, void *, uint32_t)"),
    inet_pton: library.func("int inet_pton(int, const char *, void *)"),
    malloc_trim: ifPresent(() => library.func("int malloc_trim(size_t)")),
    attributes: ifPresent(() => ({
      list: library.func("long llistxattr(const char *, void *, size_t)"),
      get: library.func("long lgetxattr(const char *, const char *, void *, size_t)"),
      set: library.func("int setxattr(const char *, const char *, void *, size_t, int)"),
      remove: library.func("int removexattr(const char *, const char *)"),
      ioctl: library.func("int ioctl(int, unsigned long, void *)"),
    })),
    errno: () => koffi.errno(),
    controlBytes: [koffi.offsetof(control, "value") + Uint16Array.BYTES_PER_ELEMENT, koffi.sizeof(control)],
  };
}

function ifPresent<Declared>(find: () => Declared): Declared | undefined {
  try {
    return find();
  } catch {
    return undefined;
  }
}
