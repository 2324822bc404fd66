import { LoginTokens } from "../../../src/gateway/etcd/server/login-token.ts";
import { OpenCall } from "../../../src/gateway/etcd/server/open-call.ts";
import * as exchanges from "../../../src/gateway/http-api/exchange.ts";
import * as backups from "../../../src/node/runtime/members/backup-principal.ts";
import * as x509 from "../../../src/system/certificates/x509.ts";
import { override } from "../../framework/override.ts";
import { type Mutant, testFile } from "./mutant.ts";

const detectedBy = (file: string) => ({ invariants: [], detectors: [testFile(file)] });

/** Credentials that must grant nothing after a removal, a revocation or a rotation. */
export const CREDENTIAL_MUTANTS: readonly Mutant[] = [
  {
    name: "login-secret-unchecked",
    breaks: "any login token that decrypts is valid",
    ...detectedBy("gateway/etcd/server/login-token"),
    apply: () => override(LoginTokens.prototype, "matches", () => async () => true),
  },
  {
    name: "http-outlives-rotation",
    breaks: "an HTTP request is checked only when its headers arrive",
    ...detectedBy("gateway/http-api/rights"),
    apply: () =>
      override(
        exchanges,
        "exchange",
        (exchange) => (route, request, scope) =>
          exchange(route, request, { ...scope, principal: { ...scope.principal, isRevoked: () => false } }),
      ),
  },
  {
    name: "etcd-outlives-rotation",
    breaks: "an etcd read is answered although its key was rotated while it waited",
    ...detectedBy("gateway/etcd/server/listener-grpc.long"),
    apply: () => override(OpenCall.prototype, "refuseRevoked", () => () => undefined),
  },
  {
    name: "backup-key-outlives-member",
    breaks: "the backup key of a removed member stays valid",
    ...detectedBy("node/daemon/backup-key"),
    apply: () => override(backups, "removedBackupPrincipals", () => () => []),
  },
  {
    name: "node-certificate-is-client",
    breaks: "a node certificate is valid for client authentication",
    ...detectedBy("gateway/http-api/access/tls-identities"),
    apply: () =>
      override(
        x509,
        "signCertificate",
        (sign) =>
          (statement, ...rest) =>
            sign(
              statement.subject.CN === "app" ? { ...statement, use: { kind: "client" } } : statement,
              ...rest,
            ),
      ),
  },
];
