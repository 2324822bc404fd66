import { constants, fstatSync, openSync } from "node:fs";
import { Socket } from "node:net";
import type { Writable } from "node:stream";

const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;

interface NodeOutput extends Writable {
  readonly _handle?: { setBlocking(isBlocking: boolean): void };
}

/**
 * Node makes a pipe or socket non-blocking at the first look at its stream. All processes that have inherited it share
 * that mode, so their writes then fail when the reader is slow. This replaces the stream of `process`, because Node
 * itself looks at it too.
 *
 * A pipe is opened again, which gives it a mode of its own. What cannot be opened again blocks, if `mayBlock` allows it.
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

/** Only Linux can do this, and only for the user who has made the pipe. */
function reopenedPipe(fd: number): Writable | undefined {
  try {
    if (!fstatSync(fd).isFIFO()) return undefined;
    const own = openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK);
    return Object.assign(new Socket({ fd: own, readable: false }), { fd });
  } catch {
    return undefined;
  }
}
