import { constants, fstatSync, openSync, statSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import type { Writable } from "node:stream";

const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;

interface NodeOutput extends Writable {
  readonly _handle?: { setBlocking(isBlocking: boolean): void };
}

/**
 * Node makes a pipe or socket non-blocking when its stream is first accessed. Every process that inherited it shares that
 * mode, so their writes then fail when the reader is slow. This replaces the stream on `process`, because Node also
 * accesses it internally.
 *
 * A pipe is reopened, which gives it a separate mode. If reopening fails, writes block, provided that `mayBlock` is set.
 */
export function shareOutput(
  name: keyof typeof DESCRIPTORS,
  mayBlock: boolean,
  onError: (error: NodeJS.ErrnoException) => void,
): void {
  const original = Object.getOwnPropertyDescriptor(process, name);
  const inherited = (): Writable => {
    const output: NodeOutput = original?.get?.call(process) ?? original?.value;
    if (mayBlock) output._handle?.setBlocking(true);
    if (output._handle === undefined) output._write = completeWrite(DESCRIPTORS[name]);
    return output;
  };
  let stream: Writable | undefined;
  Object.defineProperty(process, name, {
    get() {
      const fd = DESCRIPTORS[name];
      stream ??= (reopenedPipe(fd) ?? inherited()).on("error", onError);
      return stream;
    },
  });
}

/** This works only on Linux, and only for the user who created the pipe. */
function reopenedPipe(fd: number): Writable | undefined {
  try {
    if (!fstatSync(fd).isFIFO()) return undefined;
    const own = openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK);
    return Object.assign(new Socket({ fd: own, readable: false }), { fd });
  } catch {
    return undefined;
  }
}

/** Node's stream for a file ignores a short write. Writing the remainder reveals the error, such as a full disk. */
function completeWrite(fd: number): Writable["_write"] {
  return (chunk: Uint8Array, _encoding, done) => {
    try {
      writeFileSync(fd, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };
}

/** Also true for a closed stdout, which Node replaces with the null device. */
export function isOutputNull(): boolean {
  try {
    return fstatSync(DESCRIPTORS.stdout).rdev === statSync("/dev/null").rdev;
  } catch {
    return false;
  }
}
