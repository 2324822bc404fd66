// `npm run release -- [TAG]` writes these files to build/release: npm's tarballs of kvd and of its client, a Debian
// package and a tarball that bring this Node, a Debian package for the system's Node, and their checksums.
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

process.chdir(join(import.meta.dirname, ".."));
const TARGET = "build/release";
const { version } = JSON.parse(readFileSync("package.json", "utf8"));
const [tag] = process.argv.slice(2);

function fail(message) {
  // Half a release must not be published. Its tarball may lack the patched engine.
  rmSync(TARGET, { recursive: true, force: true });
  console.error(`release: ${message}`);
  process.exit(1);
}

function outputOf(program, words, cwd = ".") {
  try {
    return execFileSync(program, words, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  } catch (error) {
    return fail(error.message);
  }
}

if (tag !== undefined) {
  if (tag !== `v${version}`) fail(`the tag is ${tag}, but package.json asks for v${version}`);
  if (!readFileSync("CHANGELOG.md", "utf8").includes(`\n## ${version}\n`))
    fail(`CHANGELOG.md needs the heading "## ${version}", without "not released yet"`);
}

rmSync(TARGET, { recursive: true, force: true });
mkdirSync(TARGET, { recursive: true });
console.error("building npm's tarballs");
for (const directory of [".", "./build/client"])
  outputOf("npm", ["pack", directory, "--loglevel=warn", "--pack-destination", TARGET]);
// The archive's storage engine is patched only for this CPU.
const architecture = { x64: "amd64" }[process.arch] ?? process.arch;
renameSync(join(TARGET, `kvd-${version}.tgz`), join(TARGET, `kvd-${version}-npm-linux-${architecture}.tgz`));
console.error("building the packages for Linux");
for (const options of [
  ["--tarball", "--release"],
  ["--node", "system"],
]) {
  const paths = outputOf(process.execPath, ["scripts/deb/make.mjs", ...options])
    .trim()
    .split("\n");
  for (const path of paths) renameSync(path, join(TARGET, basename(path)));
}
writeFileSync(join(TARGET, "SHA256SUMS"), outputOf("sha256sum", readdirSync(TARGET), TARGET));
for (const name of readdirSync(TARGET)) console.log(join(TARGET, name));
