// Keeps the tests away from their user's settings, and from a node that is installed or running on this machine.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

/** Whether a variable configures kvd, or one of the programs that tests run with it. */
export const isUserSetting = (name) =>
  /^(?:KVD|KVCLI|ETCD|ETCDCTL|XDG|RCLONE|AWS|HELM)_|^(?:KUBECONFIG|NO_COLOR|FORCE_COLOR|ZDOTDIR)$/.test(name);

/** A command that names no cluster or key looks in these places, and as root it finds both. */
const PACKAGED_PATHS = [
  ...["/etc/kvd", "/etc/default/kvd", "/etc/default/kvd-backup", "/usr/lib/kvd"],
  ...["/var/lib/kvd", "/var/lib/kvd-backup", "/var/backups/kvd"],
];
/** A socket at UDP port 7400, in the format of /proc/net. */
const DEFAULT_PORT = /^ *\d+: \w+:1CE8 /m;

const HIDE = `set -e
ip link set lo up
for path in ${PACKAGED_PATHS.join(" ")}; do
  if [ -d $path ]; then mount -t tmpfs -o ro tmpfs $path; elif [ -e $path ]; then mount --bind /dev/null $path; fi
done
exec setpriv --inh-caps=-all "$@"`;

/**
 * The words to put before a command so that it runs in namespaces without this machine's node; none if there is no node.
 * Exits if there is one that cannot be hidden.
 */
export function hidingWords() {
  const sockets = ["/proc/net/udp", "/proc/net/udp6"].filter(existsSync);
  const isPortTaken = sockets.some((path) => DEFAULT_PORT.test(readFileSync(path, "utf8")));
  const found = isPortTaken ? "UDP port 7400" : PACKAGED_PATHS.find(existsSync);
  if (found === undefined) return [];
  const user = process.getuid() === 0 ? [] : ["--map-current-user", "--keep-caps"];
  const options = [...user, "--mount", "--net", "sh", "-c", HIDE, "hide"];
  const { status, stderr, error } = spawnSync("unshare", [...options, "true"], { encoding: "utf8" });
  if (status === 0) return ["unshare", ...options];
  console.error(`the tests could reach this machine's kvd (${found}): ${error?.message ?? stderr.trim()}`);
  console.error(
    "Run them as root with iproute2 installed, so that they can hide it, or on a machine without kvd.",
  );
  process.exit(2);
}
