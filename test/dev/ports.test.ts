import t from "tap";
import { freePorts } from "../../src/dev/ports.ts";

t.test("ports lie below those that clients get, and are not given out again at once", async (t) => {
  const ports = [...(await freePorts(3)), ...(await freePorts(3)), ...(await freePorts(3, "tcp"))];
  t.equal(new Set(ports).size, 9);
  t.ok(ports.every((port) => port < 32_768));
});
