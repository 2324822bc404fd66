import { once } from "node:events";
import { Worker } from "node:worker_threads";
import t from "tap";
import { moduleAt } from "../../framework/repository.ts";

t.test("the state's thread refuses to work for a daemon of another version", async (t) => {
  const script = moduleAt(import.meta, "../../../src/node/daemon/state-worker.ts");
  // This is what kvd 0.2.0 passes to the thread.
  const worker = new Worker(script, { workerData: new Int32Array(new SharedArrayBuffer(4)) });
  t.teardown(() => worker.terminate());
  const [error] = await once(worker, "error");
  t.match(error, { message: /was installed while another version was running: restart the node/ });
});
