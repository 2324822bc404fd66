// `KILLED_STEPS=FILE node --import kill-at-step.js kvadm migrate ... --dir=DIR` kills the command after the first step that FILE
// does not list, and adds that step. A step is a rename, a deletion or a signal, at one stage of the journal.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { basename, join } from "node:path";

const list = process.env["KILLED_STEPS"] ?? "";
const journal = join(process.argv.find((word) => word.startsWith("--dir="))?.slice(6) ?? "", "move.json");
const { renameSync } = fs;
const { rename, rm } = fs.promises;
const kill = process.kill.bind(process);

function after(action: string, path: fs.PathLike): void {
  const stage = fs.existsSync(journal) ? JSON.parse(fs.readFileSync(journal, "utf8")).stage : "none";
  const step = `${stage}: ${action} ${basename(String(path)).replaceAll(/\d{8}T\w+/g, "TIME")}`;
  if (fs.readFileSync(list, "utf8").split("\n").includes(step)) return;
  fs.appendFileSync(list, `${step}\n`);
  kill(process.pid, "SIGKILL");
}

fs.renameSync = (from, to) => {
  renameSync(from, to);
  after("write", to);
};
fs.promises.rename = (from, to) => rename(from, to).then(() => after("write", to));
fs.promises.rm = async (path, options) => {
  const existed = fs.existsSync(path);
  await rm(path, options);
  if (existed) after("delete", path);
};
process.kill = (pid, signal) => {
  const program = /bin\/(\w+)/g;
  const name = [...fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").matchAll(program)].at(-1)?.[1];
  kill(pid, signal);
  after("stop", `${name}`);
  return true;
};
syncBuiltinESMExports();
