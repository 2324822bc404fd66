// Decides whether a Node may go into the packages, and which libraries their binaries need.
import { execFileSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { basename, join } from "node:path";

/** Every distribution with glibc has these, except libatomic, which the packages bundle. */
const COMMON_LIBRARY = /^(?:lib(?:c|m|dl|rt|pthread|gcc_s|stdc\+\+|atomic)|ld-linux[\w-]*)\.so\.\d+$/;
export const ATOMIC = "libatomic.so.1";
/** The last numbers of GLIBC_2.36 and GLIBCXX_3.4.30, which Debian 12 has. */
const DEBIAN_12 = { glibc: 36, glibcxx: 30 };
/** By major version, the first month without fixes. */
const END_OF_LIFE = { 26: "2029-05" };
const LICENCES = ["LICENSE", "share/doc/nodejs/LICENSE", "share/doc/nodejs/copyright"];

const outputOf = (program, ...words) =>
  execFileSync(program, words, { encoding: "utf8", env: { ...process.env, LC_ALL: "C" } });

/** What ELF files ask of the system: their loader, their libraries, and the newest versions of symbols. */
function needsOf(...binaries) {
  const script =
    'readelf --wide --program-headers --dynamic --version-info "$@" | grep -E "interpreter|NEEDED|Name:"';
  const text = outputOf("sh", "-c", script, "sh", ...binaries);
  const all = (pattern) => [...text.matchAll(pattern)].map(([, found]) => found);
  return {
    loaders: all(/interpreter: (.*)\]/g),
    libraries: all(/Shared library: \[(.*)\]/g),
    glibc: Math.max(0, ...all(/Name: GLIBC_2\.(\d+)/g)),
    glibcxx: Math.max(0, ...all(/Name: GLIBCXX_3\.4\.(\d+)/g)),
  };
}

/**
 * The binary, version and license file of the Node at `path`, and its libatomic if it needs one. Some installations lack the
 * license. Throws if this Node would not run on a stock Debian 12.
 */
export function bundledNode(path) {
  const refusal = (why) =>
    new Error(
      `cannot bundle ${path}: ${why}. Name an official build of Node with --node or KVD_NODE, ` +
        "or pass --node system for a package that depends on the system's Node",
    );
  if (!existsSync(path)) throw refusal("there is no such file");
  const question = "JSON.stringify([process.execPath, process.versions.node])";
  // The path may be the wrapper script of a version manager.
  const [executable, version] = JSON.parse(outputOf(path, "--print", question));
  const binary = realpathSync(executable);
  if (Number.parseInt(version, 10) < 26) throw refusal("kvd needs Node 26 or later");
  const { loaders, libraries, glibc, glibcxx } = needsOf(binary);
  const rare = [
    ...loaders.filter((loader) => !/^\/lib(?:64)?\/ld-linux/.test(loader)),
    ...libraries.filter((library) => !COMMON_LIBRARY.test(library)),
  ];
  if (rare.length > 0) throw refusal(`it needs ${rare.join(", ")}, which other machines lack`);
  if (glibc > DEBIAN_12.glibc || glibcxx > DEBIAN_12.glibcxx)
    throw refusal("it needs a newer C or C++ library than Debian 12 has");
  const licence = LICENCES.map((name) => join(binary, "../..", name)).find(existsSync);
  return { binary, licence, version, atomic: libraries.includes(ATOMIC) ? atomicOf(binary) : undefined };
}

/** The libatomic that `binary` loads here. If it belongs to a Debian package, also its license file and source package. */
function atomicOf(binary) {
  const path = realpathSync(/libatomic\S* => (.*) \(/.exec(outputOf("ldd", binary))[1]);
  const licence = "/usr/share/doc/libatomic1/copyright";
  if (!existsSync(licence)) return { path };
  // biome-ignore lint/suspicious/noTemplateCurlyInString: this is the syntax of dpkg-query.
  const format = "--showformat=${source:Package} (= ${source:Version})\n";
  const [source] = outputOf("dpkg-query", "--show", format, "libatomic1").split("\n");
  return { path, licence, source };
}

/** Undefined while this version of Node gets security fixes, or if its end is not known here. */
export function endOfLifeWarning(version, nowMs) {
  const end = END_OF_LIFE[Number.parseInt(version, 10)];
  if (end === undefined || nowMs < Date.parse(end)) return undefined;
  return `the bundled Node ${version} has had no security fixes since ${end}. Name the current LTS version with --node or KVD_NODE`;
}

/** The Debian packages that these binaries need. What is compiled here may need this machine's libraries. */
export function libraryPackages(binaries) {
  const { libraries, glibc, glibcxx } = needsOf(...binaries);
  const gcc = { 30: 12, 31: 13, 32: 13.2, 33: 14 }[glibcxx] ?? (glibcxx < 30 ? 11 : 15);
  const isBundled = binaries.some((path) => basename(path) === ATOMIC);
  const atomic = libraries.includes(ATOMIC) && !isBundled ? ["libatomic1"] : [];
  return [`libc6 (>= 2.${glibc})`, `libstdc++6 (>= ${gcc})`, ...atomic];
}
