import { existsSync } from "node:fs";
import { isInstalled, outputOf } from "../processes/processes.ts";

/** Debian installs Go's libraries without modules. */
export const GO_ENV = { GOPATH: "/usr/share/gocode", GO111MODULE: "off", GOFLAGS: "" };
export const ETCD = "go.etcd.io/etcd";
export const SOURCES = `${GO_ENV.GOPATH}/src/${ETCD}`;

export const ETCD_PACKAGES = "etcd-server golang-go golang-etcd-server-dev";

export function hasEtcdPackages(): boolean {
  return ["etcd", "go"].every(isInstalled) && existsSync(SOURCES);
}

/** Compiles a Go program against Debian's sources of etcd. */
export async function buildWithEtcdClient(source: string, program: string): Promise<void> {
  await outputOf(["go", "build", "-o", program, source], { env: GO_ENV });
}
