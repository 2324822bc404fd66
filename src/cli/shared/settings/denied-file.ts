import { realpathSync, type Stats } from "node:fs";
import { dirname, resolve } from "node:path";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { dataDirectoryProblem } from "../../../node/storage/directory/data-directory-problem.ts";
import { DESCRIPTORS } from "../../../system/files/descriptors.ts";
import { asOwner, entriesBelow, type Owners, statsOf, withRealPaths } from "../../../system/files/owner.ts";
import { ownAccount } from "../../../system/io/kernel/credentials.ts";
import { Interrupted, quoteWord } from "../program/error-report.ts";
import { hintedMessage } from "../program/hints.ts";

/** Runs `work` as the owner of a node's directory. A permission error reports the affected file and the fix. */
export function inNodeDirectory<T>(
  directory: string,
  work: (path: string) => Promise<T>,
  owners?: Owners,
): Promise<T> {
  return asOwner(
    directory,
    (path) =>
      work(path).catch((error: unknown) => {
        const problem = withDeniedFile(error, path);
        if (problem instanceof ProgramError) problem.message = withRealPaths(problem.message);
        throw problem;
      }),
    owners,
  );
}

/** Annotates an error with the inaccessible file and a suggested fix. The exit code is unchanged. */
export function withDeniedFile(error: unknown, directory: string | undefined): unknown {
  const problem = dataDirectoryProblem(error);
  if (
    !(problem instanceof Error) ||
    problem instanceof KvdError ||
    problem instanceof Interrupted ||
    process.geteuid?.() === 0
  )
    return problem;
  const denied = deniedPathOf(error);
  const root = directory && resolve(directory);
  const isOutside = denied !== undefined && !(root && `${denied}/`.startsWith(`${root}/`));
  const advice = isOutside ? outsideAdvice(denied) : root && insideAdvice(root);
  if (!advice) return problem;
  const { reason, code } =
    problem instanceof ProgramError ? problem : ({ reason: "local", code: "local" } as const);
  // Unless one of its causes is a permission error, the failure may be unrelated.
  return new ProgramError(denied ? advice : `${advice}\n${hintedMessage(problem)}`, { reason, code });
}

/** The path to which access was denied, if that caused the error. */
function deniedPathOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code, path, cause } = error as NodeJS.ErrnoException;
  return code === "EACCES" && path !== undefined ? resolve(path) : deniedPathOf(cause);
}

function insideAdvice(directory: string): string | undefined {
  // The trailing slash follows a symlink to another disk.
  const entries = [...entriesBelow(`${directory}/`)];
  const [path, stats] = entries.find(([, one]) => !isUsable(one)) ?? [];
  if (path === undefined || stats === undefined) return undefined;
  const [user, whole] = [
    userName(),
    quoteWord(directory.startsWith(DESCRIPTORS) ? directory : realpathSync(directory)),
  ];
  const start = `the user ${user} may not use '${resolve(path)}'`;
  if (stats.uid === process.geteuid?.()) return `${start}; run: chmod -R u+rwX ${whole}`;
  const chown = `chown -R ${user}${ownAccount() ? ":" : ""} ${whole}`;
  return stats.uid === 0
    ? `${start}; as root, run: ${chown}`
    : `${start}; run kvd as its owner, or else as root: ${chown}`;
}

function isUsable(stats: Stats): boolean {
  const needed = stats.isDirectory() ? 0o7 : 0o6;
  const shift = stats.uid === process.geteuid?.() ? 6 : process.getgroups?.().includes(stats.gid) ? 3 : 0;
  return ((stats.mode >> shift) & needed) === needed;
}

/** For settings and certificates, which remain owned by root. */
function outsideAdvice(path: string): string | undefined {
  const group = userName() === "kvd" ? "kvd" : process.getegid?.();
  let closed = path;
  while (statsOf(closed) === undefined) closed = dirname(closed);
  const [start, file] = [`the user ${userName()} may not read '${path}'`, quoteWord(path)];
  if (closed === path) return `${start}; as root, run: chgrp ${group} ${file} && chmod g+r ${file}`;
  // The directory is accessible but a file could not be created in it, which is a different problem.
  if (statsOf(`${closed}/.`) !== undefined) return undefined;
  return `${start}, because '${closed}' is not accessible to that user; move the file, or run as root: chmod a+x ${quoteWord(closed)}`;
}

function userName(): string {
  return ownAccount()?.username ?? `${process.geteuid?.()}`;
}
