import t from "tap";
import { Endpoint } from "../../src/core/transport/endpoint.ts";
import { encrypted, MEMBER, PRINCIPAL } from "../framework/simulation/encrypted-endpoint.ts";
import { transportContract } from "./transport-contract.ts";

t.test("endpoint", async (t) => {
  transportContract(t, (options, deps) => new Endpoint(options, deps));
});

t.test("endpoint, encrypted between members", async (t) => {
  transportContract(t, encrypted(MEMBER));
});

t.test("endpoint, encrypted by a principal's key", async (t) => {
  transportContract(t, encrypted(PRINCIPAL));
});
