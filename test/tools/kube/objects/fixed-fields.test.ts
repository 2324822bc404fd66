import t from "tap";
import { fieldChanges } from "../../../../src/tools/kube/objects/field-changes.ts";
import { firstFixed } from "../../../../src/tools/kube/objects/fixed-fields.ts";
import { SERVICES } from "../../../../src/tools/kube/objects/names.ts";
import type { Fields } from "../../../../src/tools/kube/objects/tree.ts";

const BALANCER = { type: "LoadBalancer", clusterIP: "10.0.0.1", externalTrafficPolicy: "Cluster" };
const local = (healthCheckNodePort: number) => ({
  ...BALANCER,
  externalTrafficPolicy: "Local",
  healthCheckNodePort,
});
const classed = { ...BALANCER, loadBalancerClass: "a" };
const indexed = (completions: number, parallelism: number) => ({
  completionMode: "Indexed",
  completions,
  parallelism,
});
const placed = (suspend: boolean, zone: string) => ({
  suspend,
  template: { spec: { nodeSelector: { zone } } },
});
const drivers = (nodeID: string) => ({ drivers: [{ name: "disk.example.com", nodeID }] });

/** The resource, the present spec, the wanted one, and the field that the API server refuses to change. */
const CASES: readonly (readonly [string, Fields, Fields, string?])[] = [
  [SERVICES, local(30_001), BALANCER],
  [SERVICES, BALANCER, local(30_001)],
  [SERVICES, local(30_001), local(30_002), "healthCheckNodePort"],
  [SERVICES, classed, { type: "ClusterIP", clusterIP: "10.0.0.1" }],
  [SERVICES, BALANCER, classed, "loadBalancerClass"],
  [SERVICES, BALANCER, { type: "ExternalName" }],
  [SERVICES, BALANCER, { ...BALANCER, clusterIP: "10.0.0.2" }, "clusterIP"],
  ["jobs", indexed(3, 3), indexed(2, 2)],
  ["jobs", indexed(3, 3), indexed(2, 1), "completions"],
  ["jobs", placed(true, "a"), placed(true, "b")],
  ["jobs", placed(false, "a"), placed(true, "b"), "template"],
  ["minions", {}, { providerID: "a" }],
  ["minions", { providerID: "a" }, {}, "providerID"],
  ["servicecidrs", { cidrs: ["a"] }, { cidrs: ["a", "b"] }],
  ["servicecidrs", { cidrs: ["a", "b"] }, { cidrs: ["a"] }, "cidrs"],
  ["csinodes", drivers("a"), { drivers: [] }],
  ["csinodes", drivers("a"), drivers("b"), "drivers"],
];

t.test("whether a field is fixed may depend on both states", async (t) => {
  for (const [resource, is, was, field] of CASES) {
    const [current, wanted] = [{ spec: is }, { spec: was }];
    const paths = fieldChanges(current, wanted).map(({ path }) => path);
    t.equal(firstFixed(resource, current, wanted, paths)?.[1], field, JSON.stringify([resource, is, was]));
  }
});
