/**
 * System resource limits, and the patterns with which Node, V8, LMDB and libc report them. LMDB and other threads
 * forward only a message.
 */
const LIMITS: readonly (readonly [signs: RegExp, text: string])[] = [
  [
    /\bENFILE\b|Too many open files in system/i,
    "the machine has run out of file descriptors; raise the sysctl fs.file-max",
  ],
  [
    /\bEMFILE\b|Too many open files/i,
    "the process has run out of file descriptors; raise ulimit -n, or LimitNOFILE= in its unit",
  ],
  [
    /of address space left|MDB_MAP_FULL/,
    "the process has insufficient address space; raise ulimit -v, or LimitAS= in its unit",
  ],
  [
    /\bENOMEM\b|Cannot allocate|allocation failed|out.of.memory/i,
    "the process cannot allocate more memory or address space; free some, or raise ulimit -v, LimitAS= or MemoryMax=",
  ],
  [
    /ERR_WORKER_INIT_FAILED|^EAGAIN spawn|Resource temporarily unavailable/,
    "the process cannot start any more threads or processes; raise ulimit -u, or TasksMax= in its unit",
  ],
];
const CAUSES_MAX = 8;

/**
 * Returns the resource limit behind this error, if any, and how to fix it. These errors do not indicate corruption, and
 * a retry may succeed.
 */
export function machineLimitOf(error: unknown): string | undefined {
  const told = signsOf(error);
  return LIMITS.find(([signs]) => signs.test(told))?.[1];
}

/** The code and message of an error's root cause. */
export function signsOf(error: unknown): string {
  let root = error;
  for (let depth = 0; depth < CAUSES_MAX && root instanceof Error && root.cause instanceof Error; depth++)
    root = root.cause;
  if (!(root instanceof Error)) return "";
  // A message may quote a key or a path. The slash in "input/output" does not start a path.
  return `${"code" in root ? root.code : ""} ${root.message.replaceAll(/'[^']*'|"[^"]*"|(?<!\b(?:input|i))\/\S*/gi, "")}`;
}
