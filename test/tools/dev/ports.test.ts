import t from "tap";
import { freePorts } from "../../../src/tools/dev/ports.ts";

t.test("ports lie below those that clients get, and are not given out again at once", async (t) => {
  const ports = [...(await freePorts(3)), ...(await freePorts(3)), ...(await freePorts(3, "tcp"))];
  t.equal(new Set(ports).size, 9);
  t.ok(ports.every((port) => port < 32_768));
});

t.test("two processes whose ids select the same block get different ports", async (t) => {
  // Each copy of the module stands for a process with this id.
  const portsOf = async (copy: string) => {
    const module: { freePorts: typeof freePorts } = await import(`../../../src/tools/dev/ports.js?${copy}`);
    return module.freePorts(3);
  };
  t.equal(new Set([...(await portsOf("one")), ...(await portsOf("other"))]).size, 6);
});
