import { EtcdError } from "../../../system/etcd-protocol/errors.ts";

/** The gRPC and JSON paths of etcd's membership change methods. */
const MEMBER_CHANGES = /Cluster\/Member|\/cluster\/member\//;

export function unimplemented(path: string): EtcdError {
  if (/\/downgrade$/i.test(path))
    return new EtcdError(
      "Unimplemented",
      "kvd: downgrade is not supported; etcd.version sets the version that the etcd API reports",
    );
  const text = MEMBER_CHANGES.test(path)
    ? "use kvadm member instead"
    : `unknown method ${path.slice(0, 100)}`;
  return new EtcdError("Unimplemented", `kvd: ${text}`);
}
