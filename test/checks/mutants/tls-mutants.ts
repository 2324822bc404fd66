import { constants } from "node:crypto";
import { TlsIdentities } from "../../../src/gateway/http-api/access/tls-identities.ts";
import * as rehearsal from "../../../src/system/certificates/dry-run.ts";
import { Trust } from "../../../src/system/certificates/trust.ts";
import * as certificates from "../../../src/system/io/certificates.ts";
import { override, overrideGetter } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const HTTPS = testFile("gateway/http-api/access/tls-identities");

/** The rules of who gets in by a certificate. The lab has no TLS. */
export const TLS_MUTANTS: readonly Mutant[] = [
  {
    name: "tls-renegotiated",
    breaks: "a client may renegotiate",
    invariants: [],
    detectors: [testFile("gateway/etcd/server/listener-connections.long")],
    apply() {
      overrideGetter(Trust.prototype, "serverOptions", (options) => ({
        ...options,
        secureOptions: constants.SSL_OP_NO_TICKET,
      }));
    },
  },
  {
    name: "tls-resumed",
    breaks: "a session is resumed without its chain",
    invariants: [],
    detectors: [HTTPS],
    apply() {
      overrideGetter(Trust.prototype, "serverOptions", (options) => ({
        ...options,
        secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
      }));
    },
  },
  {
    name: "tls-never-lapses",
    breaks: "a connection keeps its identity for ever",
    invariants: [],
    detectors: [HTTPS],
    apply() {
      override(TlsIdentities.prototype, "hasLapsed", () => () => false);
    },
  },
  {
    name: "tls-chain-ignored",
    breaks: "only the client's own certificate can end an identity",
    invariants: [],
    detectors: [HTTPS],
    apply() {
      override(
        Trust.prototype,
        "acceptsUntilMs",
        () =>
          ([own]) =>
            own === undefined ? 0 : certificates.expiryMsOf(own),
      );
    },
  },
  {
    name: "tls-root-accepts",
    breaks: "the root above an intermediate authority accepts clients",
    invariants: [],
    detectors: [HTTPS],
    apply() {
      override(certificates, "isSignedBy", (isSignedBy) => (one, by) => !one.ca && isSignedBy(one, by));
    },
  },
  {
    name: "tls-unverified-issue",
    breaks: "kvadm saves a certificate that TLS refuses",
    invariants: [],
    detectors: [testFile("system/certificates/authority")],
    apply() {
      override(rehearsal, "refusalOf", () => async () => undefined);
    },
  },
];
