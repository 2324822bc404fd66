import { spawnSync } from "node:child_process";
import t from "tap";
import { moduleAt } from "../../framework/repository.ts";

const SIGNALS = moduleAt(import.meta, "../../../src/system/processes/signals.ts");

t.test("a SIGTERM that arrives just before its listener is removed still ends the process", async (t) => {
  const program = `
    import { keepSigtermFatal, onSignals } from "${SIGNALS}";
    keepSigtermFatal();
    const release = onSignals(["SIGTERM"], () => undefined);
    process.kill(process.pid, "SIGTERM");
    release();
    setTimeout(() => undefined, 10_000);`;
  t.equal(spawnSync(process.execPath, ["--input-type=module", "-e", program]).signal, "SIGTERM");
});
