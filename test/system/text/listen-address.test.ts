import t from "tap";
import { listenAddress, withoutLocalhost } from "../../../src/system/text/listen-address.ts";

t.test("an address to listen at has an IP, or is localhost, and a port", async (t) => {
  t.same(listenAddress("localhost:7400"), { host: "127.0.0.1", port: 7400 });
  t.same(listenAddress(" [::1]:7400\r"), { host: "::1", port: 7400 });
  for (const text of ["", "7400", ":7400", "127.0.0.1", "somewhere:7400", "127.1:7400", "127.0.0.1:0"])
    t.equal(listenAddress(text), undefined, text);
});

t.test("localhost is an IP address, and other names stay names", async (t) => {
  t.same(withoutLocalhost({ host: "localhost", port: 1 }), { host: "127.0.0.1", port: 1 });
  for (const host of ["db1.example", "10.0.0.1", "::1"])
    t.same(withoutLocalhost({ host, port: 1 }), { host, port: 1 });
});
