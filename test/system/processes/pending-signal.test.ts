import { spawnSync } from "node:child_process";
import t from "tap";

const SIGNALS = new URL("../../../src/system/processes/signals.js", import.meta.url);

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
