// Builds build/kvd_VERSION_ARCHITECTURE.deb from this checkout's build and node_modules: `npm run package:deb`. It
// prints the path of each file that it writes. The same commit, Node, modules and tools give the same bytes.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import { ATOMIC, bundledNode, endOfLifeWarning, libraryPackages } from "./bundled-node.mjs";
import { packagedDocuments } from "./documents.mjs";
import { copyModule, productionModules } from "./production-modules.mjs";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const STAGE = join(ROOT, "build", "deb");
const USAGE = `usage: npm run package:deb -- [OPTION...]

  --node FILE         the Node to bundle; by default KVD_NODE, or the Node that runs this script
  --node system       bundle none, and depend on a package nodejs of version 26 or later
  --tarball           also write the same files as a tarball, for other distributions
  --compression none  build and install faster, for tests; by default xz
  --revision N        the Debian revision; by default 1
  --release           fail if the license of Node or libatomic is not installed, since distribution requires it`;
process.on("uncaughtException", ({ message }) => {
  console.error(`package: ${message}`);
  process.exit(1);
});
const { values } = parseArgs({
  options: {
    node: { type: "string", default: process.env.KVD_NODE || process.execPath },
    tarball: { type: "boolean" },
    compression: { type: "string", default: "xz" },
    revision: { type: "string", default: "1" },
    release: { type: "boolean" },
    help: { type: "boolean" },
  },
});
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}
const NODE = values.node === "system" ? undefined : bundledNode(values.node);
const PACKAGE = JSON.parse(fs.readFileSync(join(ROOT, "package.json"), "utf8"));
// dpkg sorts a pre-release before its release only if it follows a tilde.
const VERSION = `${PACKAGE.version.replace("-", "~")}-${values.revision}`;
const ARCHITECTURE = { x64: "amd64", arm64: "arm64" }[process.arch];
const PROGRAMS = Object.keys(PACKAGE.bin);
const MAINTAINER = "The kvd authors <kvd@kvd.invalid>";
const UNITS = [
  "kvd.service",
  "kvd@.service",
  "kvd-backup.service",
  "kvd-backup.timer",
  "kvd-cert-renew.service",
  "kvd-cert-renew.timer",
];

const epoch = Number(process.env.SOURCE_DATE_EPOCH ?? git("log", "-1", "--format=%ct"));

function git(...words) {
  return execFileSync("git", words, { cwd: ROOT, encoding: "utf8" }).trim();
}

const source = (path) => fs.readFileSync(join(ROOT, path));

/** Writes one file of the package. */
function put(path, content, mode = 0o644) {
  const to = join(STAGE, path);
  fs.mkdirSync(dirname(to), { recursive: true });
  fs.writeFileSync(to, content);
  fs.chmodSync(to, mode);
}

const zipped = (content) => gzipSync(content, { level: 9 });

function putPrograms() {
  put("usr/lib/kvd/launch", source("scripts/deb/launch"), 0o755);
  fs.mkdirSync(join(STAGE, "usr/bin"), { recursive: true });
  for (const program of PROGRAMS) {
    put(`usr/lib/kvd/bin/${program}`, source(`bin/${program}`), 0o755);
    fs.symlinkSync("../lib/kvd/launch", join(STAGE, "usr/bin", program));
  }
  for (const file of fs.readdirSync(join(ROOT, "bin")))
    if (!PROGRAMS.includes(file)) put(`usr/lib/kvd/bin/${file}`, source(`bin/${file}`));
  fs.symlinkSync("launch", join(STAGE, "usr/lib/kvd/fill-code-cache"));
  const { name, version, type, exports } = PACKAGE;
  put("usr/lib/kvd/package.json", `${JSON.stringify({ name, version, type, exports }, undefined, 2)}\n`);
  for (const [from, to] of Object.entries({
    programs: "programs",
    commonjs: "commonjs",
    "client/src": "src",
  }))
    fs.cpSync(join(ROOT, "build", from), join(STAGE, "usr/lib/kvd/build", to), {
      recursive: true,
      filter: (path) => !path.endsWith(".map"),
    });
}

function putNode({ binary, licence, atomic }) {
  // SELinux takes a file below /usr/lib for a library, and would deny V8 its executable memory.
  put("usr/libexec/kvd/node", fs.readFileSync(binary), 0o755);
  put("usr/lib/kvd/node", source("scripts/deb/node"), 0o755);
  if (licence) put("usr/lib/kvd/node.LICENSE", fs.readFileSync(licence));
  if (atomic === undefined) return;
  put(`usr/libexec/kvd/${ATOMIC}`, fs.readFileSync(atomic.path));
  if (atomic.licence) put("usr/lib/kvd/libatomic.LICENSE", fs.readFileSync(atomic.licence));
}

function checkLicence(name, part) {
  if (part === undefined || part.licence !== undefined) return;
  const missing = `the license file of ${name} is not installed`;
  if (values.release)
    throw new Error(`${missing}: build the release on Debian, with Node's official archive`);
  console.error(`package: ${missing}, so use this package only on your own machines`);
}

/** Copies the run-time modules, and returns them with their licences. */
function putModules() {
  const modules = productionModules(ROOT);
  for (const { path } of modules) copyModule(ROOT, path, join(STAGE, "usr/lib/kvd"));
  return modules;
}

function putService() {
  put("usr/lib/kvd/back-off.conf", source("systemd/back-off.conf"));
  for (const unit of UNITS) put(`usr/lib/systemd/system/${unit}`, source(`systemd/${unit}`));
  put("usr/share/kvd/etc/default/kvd-backup", source("scripts/deb/default-backup"));
  put("usr/share/kvd/etc/default/kvd-cert-renew", source("scripts/deb/default-cert-renew"));
  // The timer is always on, because a machine can get the CA at any time.
  const wants = join(STAGE, "usr/lib/systemd/system/timers.target.wants");
  fs.mkdirSync(wants);
  fs.symlinkSync("../kvd-cert-renew.timer", join(wants, "kvd-cert-renew.timer"));
  put("usr/lib/sysusers.d/kvd.conf", source("systemd/kvd.sysusers"));
  put("usr/lib/tmpfiles.d/kvd.conf", source("systemd/kvd.tmpfiles"));
  for (const script of ["first-start", "schedule-backup"])
    put(`usr/lib/kvd/${script}`, source(`scripts/deb/${script}`), 0o755);
  // postinst copies the settings there.
  fs.mkdirSync(join(STAGE, "etc/kvd"), { recursive: true });
  put("usr/share/kvd/etc/kvd/kvd.yaml", source("conf/kvd.yaml"));
  put("usr/share/kvd/etc/default/kvd", source("scripts/deb/default"));
  put("usr/share/lintian/overrides/kvd", source("scripts/deb/lintian-overrides"));
}

function putHelp() {
  for (const page of PACKAGE.man) {
    const name = basename(page);
    put(`usr/share/man/man${name.at(-1)}/${name}.gz`, zipped(source(page)));
  }
  for (const program of PROGRAMS) {
    const completion = (shell) =>
      execFileSync(process.execPath, [join(ROOT, "bin", program), "completion", shell], { encoding: "utf8" });
    put(`usr/share/bash-completion/completions/${program}`, completion("bash"));
    // zsh loads the file as the body of the completion function, so the file must end by calling it.
    const zsh = `#compdef ${program}\n${completion("zsh")}_${program} "$@"\n`;
    put(`usr/share/zsh/vendor-completions/_${program}`, zsh);
    put(`usr/share/fish/vendor_completions.d/${program}.fish`, completion("fish"));
  }
  for (const [name, content] of packagedDocuments(ROOT)) put(`usr/share/doc/kvd/${name}`, content);
  for (const name of ["prometheus-alerts.yaml", "grafana-dashboard.json", "ansible"])
    fs.cpSync(join(ROOT, "conf", name), join(STAGE, "usr/share/kvd", name), { recursive: true });
  put("usr/share/doc/kvd/changelog.gz", zipped(source("CHANGELOG.md")));
  const date = new Date(epoch * 1000).toUTCString().replace("GMT", "+0000");
  const entry = `kvd (${VERSION}) unstable; urgency=medium\n\n  * See changelog.gz.\n\n -- ${MAINTAINER}  ${date}\n`;
  put("usr/share/doc/kvd/changelog.Debian.gz", zipped(entry));
}

function putCopyright(modules) {
  const rows = modules.map(({ path, version, license }) => `  ${path} ${version}: ${license}`);
  const notes = [
    "kvd is under this licence:",
    source("LICENSE").toString().trimEnd(),
    "/usr/lib/kvd contains these third-party packages, each with the text of its licence:",
    rows.join("\n"),
    "/usr/lib/kvd/build/programs/LICENSES.txt has the licences of the packages inside the programs.",
    NODE && `/usr/libexec/kvd/node is Node.js ${NODE.version}, under the MIT License and those of its parts.`,
    NODE?.atomic &&
      `/usr/libexec/kvd/${ATOMIC} is an unmodified part of ${NODE.atomic.source ?? "GCC"}. It is under the\n` +
        "GNU GPL, version 3 or later (/usr/share/common-licenses/GPL-3), with the GCC Runtime Library Exception.",
    NODE && "In a release, /usr/lib/kvd/*.LICENSE have their notices.",
    "The text of the Apache License 2.0 is also in /usr/share/common-licenses/Apache-2.0.",
  ];
  put("usr/share/doc/kvd/copyright", `${notes.filter(Boolean).join("\n\n")}\n`);
}

function entries(at = STAGE) {
  return fs
    .readdirSync(at, { withFileTypes: true })
    .flatMap((entry) => {
      const path = join(at, entry.name);
      return entry.isDirectory() ? [path, ...entries(path)] : [path];
    })
    .sort();
}

/** Checks that every packaged program starts, and that the client library loads. */
async function tryPrograms() {
  const node = NODE ? join(STAGE, "usr/lib/kvd/node") : process.execPath;
  for (const program of PROGRAMS) {
    const words = [join(STAGE, "usr/lib/kvd/bin", program), "--version"];
    const version = execFileSync(node, words, { encoding: "utf8" });
    if (!version.includes(PACKAGE.version)) throw new Error(`${program} --version says ${version}`);
  }
  await import(join(STAGE, "usr/lib/kvd", PACKAGE.exports["./client"].default));
}

/** Normalizes modes and times, so that they do not depend on who builds the package, or when. */
function settle() {
  for (const path of [STAGE, ...entries()]) {
    const stat = fs.lstatSync(path);
    // Files from `put` keep their executable bit. No file of a third-party module is executable.
    const isProgram = (stat.mode & 0o100) !== 0 && !path.includes("/node_modules/");
    if (!stat.isSymbolicLink()) fs.chmodSync(path, stat.isDirectory() || isProgram ? 0o755 : 0o644);
    fs.lutimesSync(path, epoch, epoch);
  }
}

function putControl() {
  const files = entries().filter((path) => fs.lstatSync(path).isFile());
  const kib = files.reduce((sum, path) => sum + Math.ceil(fs.lstatSync(path).size / 1024), 0);
  const libraries = libraryPackages(files.filter((path) => /\.node$|\/libexec\//.test(path)));
  const fields = {
    Package: "kvd",
    Version: VERSION,
    Architecture: ARCHITECTURE,
    Maintainer: MAINTAINER,
    "Installed-Size": kib,
    // dpkg checks these before it replaces the files of a working installation, and `Depends` only afterward.
    "Pre-Depends": [...(NODE ? [] : ["nodejs (>= 26)"]), ...libraries].join(", "),
    Depends: "systemd (>= 252)",
    ...(NODE?.atomic?.source && { "Built-Using": NODE.atomic.source }),
    Suggests: "age, rclone",
    Section: "database",
    Priority: "optional",
    Description:
      "replicated, strongly consistent key-value store\n" +
      " One node of a cluster that keeps configuration, locks, leases and other small\n" +
      " data by Multi-Paxos, its client for the shell and its tools for operators.",
  };
  const text = Object.entries(fields).map(([name, value]) => `${name}: ${value}\n`);
  const sum = (path) => createHash("md5").update(fs.readFileSync(path)).digest("hex");
  put("DEBIAN/control", text.join(""));
  put("DEBIAN/md5sums", files.map((path) => `${sum(path)}  ${relative(STAGE, path)}\n`).join(""));
  for (const script of ["postinst", "prerm", "postrm"])
    put(`DEBIAN/${script}`, source(`scripts/deb/${script}`), 0o755);
}

function writeDebianPackage() {
  settle();
  const target = join(ROOT, "build", `${NODE ? "kvd" : "kvd-system-node"}_${VERSION}_${ARCHITECTURE}.deb`);
  execFileSync("dpkg-deb", ["--root-owner-group", `-Z${values.compression}`, "--build", STAGE, target], {
    env: { ...process.env, SOURCE_DATE_EPOCH: `${epoch}` },
    stdio: ["ignore", "ignore", "inherit"],
  });
  console.log(relative(process.cwd(), target));
}

/** Adds an installer and a short path to the programs. */
function writeTarball() {
  for (const name of ["control", "md5sums"]) fs.rmSync(join(STAGE, "DEBIAN", name));
  fs.renameSync(join(STAGE, "DEBIAN"), join(STAGE, "scripts"));
  put("install", source("scripts/deb/install"), 0o755);
  fs.symlinkSync("usr/bin", join(STAGE, "bin"));
  settle();
  const name = `kvd-${PACKAGE.version}-linux-${ARCHITECTURE}`;
  const target = join(ROOT, "build", `${name}.tar.gz`);
  const gzip = values.compression === "none" ? "gzip -n -1" : "gzip -n -9";
  const alike = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
  execFileSync("tar", [
    "-cf",
    target,
    "-I",
    gzip,
    ...alike,
    `--transform=s/^[.]/${name}/S`,
    "-C",
    STAGE,
    ".",
  ]);
  console.log(relative(process.cwd(), target));
}

if (values.tarball && !NODE) throw new Error("the tarball bundles Node: omit --node system");
checkLicence("Node", NODE);
checkLicence("libatomic", NODE?.atomic);
if (ARCHITECTURE === undefined) throw new Error(`there is no package for ${process.arch}`);
execFileSync(process.execPath, [join(ROOT, "scripts/engine/build.mjs"), "--required"], { stdio: "inherit" });
const warning = NODE && endOfLifeWarning(NODE.version, Date.now());
if (warning) console.error(`package: warning: ${warning}`);
fs.rmSync(STAGE, { recursive: true, force: true });
putPrograms();
if (NODE) putNode(NODE);
const modules = putModules();
putService();
putHelp();
putCopyright(modules);
putControl();
await tryPrograms();
// Bytecode fits one Node only: postinst makes it on the target machine.
fs.rmSync(join(STAGE, "usr/lib/kvd/build/code-cache"), { recursive: true });
writeDebianPackage();
if (values.tarball) writeTarball();
fs.rmSync(STAGE, { recursive: true });
