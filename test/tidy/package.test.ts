import { readFileSync } from "node:fs";
import t from "tap";

const manifest = JSON.parse(readFileSync("package.json", "utf8"));

t.test("the package brings what it depends on, as it was tested", async (t) => {
  t.strictSame(
    manifest.bundleDependencies,
    Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies }).sort(),
  );
  const lmdb = JSON.parse(readFileSync("node_modules/lmdb/package.json", "utf8"));
  const { "sodium-native": sodium, ...binaries } = manifest.optionalDependencies;
  // Only a node needs koffi, and none runs on Windows.
  const platforms = Object.keys(lmdb.optionalDependencies).filter((name) => !name.includes("win32"));
  const koffi = platforms.map((name) => [
    name.replace("@lmdb/lmdb", "@koromix/koffi"),
    manifest.dependencies.koffi,
  ]);
  const expected = { ...lmdb.optionalDependencies, ...Object.fromEntries(koffi) };
  t.strictSame(binaries, expected, "and finds the binary of each platform");
  t.match(sodium, /^[0-9.]+$/, "the optional cipher is pinned");
});

t.test("a package ships in the programs and pages or in node_modules, never in both", async (t) => {
  const licences = readFileSync("build/programs/LICENSES.txt", "utf8");
  const bundled = [...licences.matchAll(/^==== (\S+)/gm)].map(([, name]) => name);
  t.ok(bundled.includes("yargs"), "the programs list their packages");
  for (const page of ["console", "view"]) {
    const script = readFileSync(`build/programs/${page}/page.js`, "utf8");
    const contained = [...script.matchAll(/This page contains (\S+)\.\n/g)].map(([, name]) => name);
    t.ok(contained.includes("preact"), `the page "${page}" lists its packages`);
    bundled.push(...contained);
  }
  const { packages } = JSON.parse(readFileSync("package-lock.json", "utf8"));
  t.strictSame(
    bundled.filter((name) => packages[`node_modules/${name}`]?.inBundle),
    [],
  );
});

t.test("no script of the package runs where it is installed", async (t) => {
  for (const name of ["preinstall", "install", "postinstall", "prepare"])
    t.notOk(name in manifest.scripts, name);
});
