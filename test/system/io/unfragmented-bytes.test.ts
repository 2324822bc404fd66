import t from "tap";
import {
  readRoutes,
  readRoutes6,
  routeTo,
  unfragmentedBytes,
} from "../../../src/system/io/unfragmented-bytes.ts";

const ROUTES = `Iface	Destination	Gateway 	Flags	RefCnt	Use	Metric	Mask		MTU	Window	IRTT
eth0	00000000	0101A8C0	0003	0	0	0	00000000	0	0	0
eth0	0001A8C0	00000000	0001	0	0	0	00FFFFFF	0	0	0
store0	0000140A	00000000	0001	0	0	0	0000FFFF	0	0	0
`;
const NOWHERE = "0".repeat(32);
const ROUTES6 = `fd000000000000000000000000000000 40 ${NOWHERE} 00 ${NOWHERE} 00000100 00000001 00000000 00000001   store0
${NOWHERE} 00 ${NOWHERE} 00 fd000000000000000000000000000001 00000400 00000002 00000000 00000003     eth0
`;

t.test("the most specific route selects the interface", async (t) => {
  const routes = readRoutes(ROUTES);
  t.equal(routeTo("10.20.3.4", routes)?.interface, "store0");
  t.equal(routeTo("192.168.1.7", routes)?.bits, 24);
  t.equal(routeTo("9.9.9.9", routes)?.interface, "eth0");
  const routes6 = readRoutes6(ROUTES6);
  t.equal(routeTo("fd00::5", routes6)?.interface, "store0");
  t.equal(routeTo("2001:db8::1", routes6)?.interface, "eth0");
  t.equal(routeTo("10.20.3.4", []), undefined);
});

t.test("a datagram to an address that nothing is known of has the safe size", async (t) => {
  t.equal(unfragmentedBytes({ host: "no address", port: 1 }), 1200);
});
