import { stringify } from "yaml";
import { PKI } from "./pki.ts";
import { ADDRESSES, type Host, type Site } from "./trip.ts";

// etcd as its usual installers leave it, each with a habit that a reader of files would get wrong.

export type Flags = Readonly<Record<string, string>>;

export const TLS = "/etc/etcd/tls";
export const ROOT = "--user root:secret";
const CHECKS = {
  "cert-file": `${TLS}/server.pem`,
  "key-file": `${TLS}/server.pem`,
  "trusted-ca-file": `${TLS}/ca.crt`,
  "client-cert-auth": "true",
};
const COMMON = {
  hosts: ["n1", "n2"],
  urls: ["https://10.0.0.1:2379"],
  hasUsers: false,
  plan: "",
  order: "wait",
} as const;

/** The command that writes a file. */
export const file = (path: string, text: string): string =>
  `mkdir -p "$(dirname ${path})"; cat > ${path} << 'END'\n${text}\nEND\n`;

/** The command that gives etcd its directories, and these files of the PKI. Only etcd may read them. */
export const prepared = (...names: string[]): string =>
  `install -d -o etcd -m 700 ${TLS} /var/lib/etcd; install -o etcd -m 600 ${names.map((name) => `${PKI}/${name}`).join(" ")} ${TLS}\n`;

export const unit = (name: string, ...lines: string[]): string =>
  file(
    `/etc/systemd/system/${name}.service`,
    [
      "[Service]",
      "Type=notify",
      "NotifyAccess=all",
      ...lines,
      "[Install]",
      "WantedBy=multi-user.target",
    ].join("\n"),
  );

export const serviceOf = (name: string) => ({
  start: `systemctl enable --now ${name}`,
  stop: `systemctl disable --now ${name}`,
});
export const variableOf = (flag: string): string => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;

const variables = (flags: Flags): string =>
  Object.entries(flags)
    .map(([flag, value]) => `${variableOf(flag)}="${value}"`)
    .join("\n");
const words = (flags: Flags): string[] => Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);

function member(host: Host, { scheme = "https", port = 2379 } = {}): Flags {
  const peerOf = (address: string) => `http://${address}:${port + 1}`;
  return {
    name: host,
    "listen-client-urls": `${scheme}://${ADDRESSES[host]}:${port},${scheme}://127.0.0.1:${port}`,
    "advertise-client-urls": `${scheme}://${ADDRESSES[host]}:${port}`,
    "listen-peer-urls": peerOf(ADDRESSES[host]),
    "initial-advertise-peer-urls": peerOf(ADDRESSES[host]),
    "initial-cluster": Object.entries(ADDRESSES)
      .map(([name, address]) => `${name}=${peerOf(address)}`)
      .join(),
  };
}

const debian: Site = {
  ...COMMON,
  ...serviceOf("etcd"),
  install: (host) =>
    prepared("server.pem", "ca.crt", "clients.crl", "app.pem", "lost.pem") +
    unit(
      "etcd",
      "User=etcd",
      "Environment=ETCD_DATA_DIR=/var/lib/etcd/default",
      "EnvironmentFile=-/etc/default/%p",
      "ExecStart=/usr/bin/etcd $DAEMON_ARGS",
    ) +
    file(
      "/etc/default/etcd",
      `${variables({ ...member(host), ...CHECKS })}\nDAEMON_ARGS="--snapshot-count=20000\n  --client-crl-file=${TLS}/clients.crl"`,
    ) +
    file(
      "/run/systemd/system/etcd.service.d/hosts.conf",
      "[Service]\nEnvironment=ETCD_CLIENT_CERT_ALLOWED_HOSTNAME=app.example.org",
    ),
  plan: "/etc/default/etcd",
  onKvd: `install -o etcd -m 600 ${PKI}/renewed.pem ${TLS}/server.pem
    timeout 60 sh -c 'until cmp -s ${PKI}/renewed.pem /etc/kvd/etcd.crt; do sleep 1; done'`,
};

/** Only n2 has a revocation list, and nobody rehearses there. */
const redhat: Site = {
  ...COMMON,
  ...serviceOf("etcd"),
  install: (host) =>
    prepared("server.pem", "ca.crt", "clients.crl") +
    unit(
      "etcd",
      "User=etcd",
      "WorkingDirectory=/var/lib/etcd/",
      "EnvironmentFile=-/etc/etcd/etcd.conf",
      `ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd"`,
    ) +
    file(
      "/etc/etcd/etcd.conf",
      variables({
        ...member(host),
        ...CHECKS,
        ...(host === "n2" && { "client-crl-file": `${TLS}/clients.crl` }),
      }),
    ),
  urls: ["https://10.0.0.2:2379"],
  order: "stop",
};

/** The cluster for events migrates, and the main one goes on. */
const kubespray: Site = {
  ...COMMON,
  ...serviceOf("etcd-events"),
  install: (host) =>
    prepared("server.pem", "ca.crt", "root.pem") +
    Object.entries({ etcd: 2379, "etcd-events": 2383 })
      .map(([name, port]) => {
        const more = {
          "data-dir": `/var/lib/${name}`,
          "auto-compaction-retention": "8",
          proxy: "off",
          "election-timeout": "2000",
        };
        const text = `${variables({ ...member(host, { port }), ...CHECKS, ...more })}\nETCDCTL_CERT=${TLS}/root.pem`;
        return (
          file(`/etc/${name}.env`, text) +
          unit(name, `EnvironmentFile=/etc/${name}.env`, "ExecStart=/usr/bin/etcd")
        );
      })
      .join(""),
  start: "systemctl enable --now etcd etcd-events",
  urls: ["https://10.0.0.1:2383"],
  before: "kvadm migrate plan 2>&1 | grep 'several etcd clusters'",
  plan: "etcd-events.service",
  onKvd: "systemctl is-active etcd",
};

const MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";
const podFlags = (host: Host) =>
  words({
    ...member(host),
    ...CHECKS,
    "data-dir": "/var/lib/etcd",
    "listen-metrics-urls": "http://127.0.0.1:2381",
  });
const VOLUMES = Object.entries({ data: "/var/lib/etcd", certs: TLS });

/** A script stands in for the kubelet. */
const kubeadm: Site = {
  ...COMMON,
  install: (host) =>
    prepared("server.pem", "ca.crt", "app.pem") +
    file(
      "/etc/kubernetes/pod",
      `setsid etcd ${podFlags(host).join(" ")} > /dev/null 2>&1 &\necho $! > /run/pod`,
    ) +
    file(
      "/etc/kubernetes/etcd.yaml",
      stringify({
        kind: "Pod",
        spec: {
          containers: [
            {
              name: "etcd",
              command: ["etcd", ...podFlags(host)],
              volumeMounts: VOLUMES.map(([name, mountPath]) => ({ name, mountPath })),
            },
          ],
          volumes: VOLUMES.map(([name, path]) => ({ name, hostPath: { path } })),
        },
      }),
    ),
  start: `mkdir -p /etc/kubernetes/manifests; mv /etc/kubernetes/etcd.yaml ${MANIFEST}; sh /etc/kubernetes/pod`,
  stop: `mv ${MANIFEST} /etc/kubernetes/; kill $(cat /run/pod)`,
};

const yaml: Site = {
  ...COMMON,
  ...serviceOf("etcd"),
  install(host) {
    const { "client-cert-auth": _, ...files } = CHECKS;
    const section = {
      ...files,
      "cert-file": `${TLS}/branch-server.pem`,
      "key-file": `${TLS}/branch-server.pem`,
      "trusted-ca-file": `${TLS}/chain.crt`,
    };
    const config = {
      ...member(host),
      "listen-client-urls": "https://0.0.0.0:2379",
      "client-crl-file": `${TLS}/clients.crl`,
      "client-transport-security": section,
    };
    return (
      prepared("branch-server.pem", "chain.crt", "clients.crl") +
      file("/etc/etcd/etcd.yml", `${stringify(config)}  client-cert-auth: yes`) +
      unit(
        "etcd",
        "User=etcd",
        "WorkingDirectory=/var/lib/etcd",
        "ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.yml",
      )
    );
  },
  urls: ["https://10.0.0.1:2379", "https://[::1]:2379"],
  hasUsers: true,
  plan: `/etc/etcd/etcd.yml ${ROOT}`,
  order: "dry-run",
};

/** The host has none of etcd's paths. */
const container: Site = {
  ...COMMON,
  ...serviceOf("store"),
  install(host) {
    const inside = Object.entries(CHECKS).map(([flag, value]) => [flag, value.replace(TLS, "/opt/certs")]);
    const flags = { ...member(host), ...Object.fromEntries(inside), "data-dir": "/opt/etcd/data" };
    const mounts = ["TemporaryFileSystem=/opt", `BindPaths=/srv/volume:/opt/etcd ${TLS}:/opt/certs`];
    const service = unit(
      "store",
      "User=etcd",
      ...mounts,
      `ExecStart=/usr/bin/etcd ${words(flags).join(" ")}`,
    );
    return `${prepared("server.pem", "ca.crt", "root.pem")}install -d -o etcd /srv/volume\n${service}`;
  },
};

const patroni: Site = {
  ...COMMON,
  ...serviceOf("etcd"),
  install: (host) =>
    unit("etcd", "EnvironmentFile=/etc/etcd/etcd.conf", "ExecStart=/usr/bin/etcd") +
    file(
      "/etc/etcd/etcd.conf",
      variables({
        ...member(host, { scheme: "http" }),
        "data-dir": "/var/lib/etcd",
        "auto-compaction-retention": "1",
      }),
    ),
  urls: ["http://10.0.0.1:2379", "http://127.0.0.1:2379"],
  hasUsers: true,
  before: `kvadm migrate plan ${ROOT} --ignore listen-client-urls 2>&1 | grep 'blocking: .*--plain-http'`,
  plan: `${ROOT} --plain-http`,
  onKvd: "kvadm doctor --key-file prod/admin.key -E 10.0.0.1 | grep 'accepts unencrypted connections'",
};

export const INSTALLED_SITES = { debian, redhat, kubespray, kubeadm, yaml, container, patroni };
