import { constants, fstatSync, openSync } from "node:fs";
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
