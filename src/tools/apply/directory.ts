import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { segmentOf } from "../../client/live/tree-keys.ts";
import { VALUE_BYTES_MAX } from "../../core/base/limits.ts";
import { localError, ProgramError, usageError } from "../../core/base/program-error.ts";
import { printable, refuseReplaced } from "../../system/text/key-text.ts";

/** Kubernetes mounts a ConfigMap as links into `..data`, so two dots do not hide a target. */
const HIDDEN_TARGET = /^\.(?!\.\w)/;

/** A repository can also make the source itself a link. An absolute path outside the working directory is not the repository's. */
export function refuseEscapingSource(path: string): void {
  const here = resolve();
  const base = isAbsolute(path) ? ancestorAt(here, path) : here;
  if (base === undefined) return;
  const [typed, target] = [resolve(relative(base, path)), realpathSync(path)];
  if (target !== typed && !isShown(here, target) && !isShown(dirname(typed), target))
    throw usageError(`'${printable(path)}' is a link to ${printable(target)}: if you mean that, specify it`);
}

/**
 * Calls `add` with the name and the bytes of each file, and without bytes for a hidden one. A link is followed only to what the
 * directory shows or git tracks: one in a repository must not publish a private file, or the credentials in `.git/config`.
 */
export function readDirectory(directory: string, add: (name: string, value?: Uint8Array) => void): void {
  const root = realpathSync(directory);
  /** A second link to a directory could repeat it endlessly. */
  const linked = new Set<string>();
  let tracked: ReadonlySet<string> | undefined;
  const visit = (path: string, name: string): void => {
    const refusal = (reason: string): Error => usageError(`'${printable(join(directory, name))}' ${reason}`);
    refuseReplaced(printable(name), "rename the file");
    const target = realpathSync(path);
    if (!isShown(root, target)) {
      tracked ??= trackedPaths(root);
      if (!tracked.has(target))
        throw refusal(
          "is a link that leads to a hidden file, or leaves the directory for a file that git does not track: replace it with a copy",
        );
    }
    const found = statSync(target);
    if (found.isDirectory()) {
      if (target !== path && linked.size === linked.add(path).size)
        throw refusal("is a link to a directory, and is itself reached through one: replace it with a copy");
      for (const child of readdirSync(target).sort()) {
        const childName = `${name && `${name}/`}${segmentOf(child)}`;
        if (!child.startsWith(".")) visitOrExplain(join(target, child), childName);
        else if (HIDDEN_TARGET.test(child)) add(childName);
      }
    } else if (!found.isFile()) throw refusal("is not a regular file: remove it");
    else if (found.size > VALUE_BYTES_MAX)
      throw refusal(`has ${found.size} bytes, and the limit for a value is ${VALUE_BYTES_MAX}`);
    else add(name, readFileSync(target));
  };
  const visitOrExplain = (path: string, name: string): void => {
    try {
      visit(path, name);
    } catch (error) {
      const { syscall, code } = error as NodeJS.ErrnoException;
      if (error instanceof ProgramError || syscall === undefined) throw error;
      const advice =
        code === "ENOENT" || code === "ELOOP" ? "remove the broken link" : "make it readable, or remove it";
      throw localError(
        "file",
        `cannot read '${printable(join(directory, name))}': ${code}; ${advice}`,
        error,
      );
    }
  };
  visitOrExplain(root, "");
}

/** The visible files of the directory's repository, and the directories that have them. Empty without one. */
function trackedPaths(cwd: string): ReadonlySet<string> {
  const { stdout } = spawnSync("git", ["ls-files", "-z", ":/"], {
    cwd,
    encoding: "utf8",
    maxBuffer: 2 ** 30,
  });
  const paths = new Set<string>();
  for (const file of stdout?.split("\0").filter((name) => !/(?:^|\/)\.(?!\.\/)/.test(name)) ?? [])
    for (let path = file; !/^[./]*$/.test(path); path = dirname(path)) paths.add(resolve(cwd, path));
  return paths;
}

/** The start of `path` that leads to this directory, perhaps through a link. The root does not count. */
function ancestorAt(directory: string, path: string): string | undefined {
  const parent = dirname(path);
  if (parent === dirname(parent)) return undefined;
  return realpathSync(parent) === directory ? parent : ancestorAt(directory, parent);
}

function isShown(directory: string, target: string): boolean {
  return !relative(directory, target)
    .split(sep)
    .some((part) => HIDDEN_TARGET.test(part));
}
