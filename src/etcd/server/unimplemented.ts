import { EtcdError } from "../protocol/errors.ts";

/** The gRPC and JSON paths of etcd's methods that change members. */
const MEMBER_CHANGES = /Cluster\/Member|\/cluster\/member\//;

export function unimplemented(path: string): EtcdError {
  const text = MEMBER_CHANGES.test(path)
    ? "this is done with kvadm member"
    : `there is no method ${path.slice(0, 100)}`;
  return new EtcdError("Unimplemented", `kvd: ${text}`);
}
