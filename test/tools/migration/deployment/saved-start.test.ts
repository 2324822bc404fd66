import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { readSaved } from "../../../../src/tools/migration/deployment/saved-start.ts";

const directory = mkdtempSync(join(tmpdir(), "kvd-flags-"));
const path = process.env["PATH"];
// systemd's answers come from files.
writeFileSync(join(directory, "systemctl"), `#!/bin/sh\nexec cat "${directory}/$3.shown"\n`, { mode: 0o755 });
process.env["PATH"] = `${directory}:${path}`;
t.teardown(() => {
  process.env["PATH"] = path;
  rmSync(directory, { recursive: true });
});

function saved(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

const read = (text: string | Buffer) => readSaved(saved("form", text));
const flagsOf = async (text: string | Buffer) => Object.fromEntries((await read(text)).flags);

const FLAGS = {
  name: "n1",
  "data-dir": "/srv/etcd data",
  "listen-client-urls": "https://127.0.0.1:2379,https://10.0.0.1:2379",
  "client-cert-auth": "true",
};
const URLS = FLAGS["listen-client-urls"];
const CONFIG = `name: n1\ndata-dir: '/srv/etcd data'\nwal-dir:\nlisten-client-urls: ${URLS}\nclient-transport-security:\n  client-cert-auth: true\n  cert-file:\n`;
const podWith = (container: object) =>
  JSON.stringify({
    kind: "Pod",
    spec: {
      containers: [{ name: "etcd", volumeMounts: [{ name: "srv", mountPath: "/srv" }], ...container }],
      volumes: [{ name: "srv", hostPath: { path: "/srv" } }],
    },
  });

const FORMS = {
  "a manifest whose volume lies elsewhere": `apiVersion: v1
kind: Pod
spec:
  containers:
  - { name: sidecar, command: [sleep, "--name=other"] }
  - name: etcd
    command: [etcd, "--name=$(NAME)", --data-dir=/var/lib/etcd, --client-cert-auth]
    env: [{ name: NAME, value: n1 }, { name: ETCD_LISTEN_CLIENT_URLS, value: "${URLS}" }]
    volumeMounts: [{ name: data, mountPath: /var/lib/etcd, subPath: etcd data }]
  volumes: [{ name: data, hostPath: { path: /srv } }]
`,
  "a manifest with a shell": podWith({
    command: [
      "sh",
      "-c",
      `exec etcd --name n1 \\\n --data-dir '/srv/etcd data' --client-cert-auth --listen-client-urls ${URLS}`,
    ],
  }),
  "a config file": `# etcd\n${CONFIG}`,
  "an environment file": `## Note: see the manual\n#ETCD_NAME="default"\nETCD_NAME='n1'
ETCD_DATA_DIR="/srv/etcd data"\nETCD_WAL_DIR=\nETCD_client_crl_file=/ignored
ETCD_UNSUPPORTED_ARCH=arm64\nETCDCTL_API=3\nDAEMON_ARGS="--client-cert-auth\n  --listen-client-urls https://127.0.0.1:2379,\\\nhttps://10.0.0.1:2379"\n`,
  "a command line": `/bin/etcd --name=n1 -client-cert-auth=true --data-dir="/srv/etcd data" --listen-client-urls ${URLS}`,
};

t.test("every form of a configuration gives the same flags, however it was saved", async (t) => {
  for (const [form, text] of Object.entries(FORMS)) {
    const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`;
    for (const content of [text, windows, Buffer.from(windows, "utf16le")]) {
      const { flags, unclear } = await read(content);
      t.strictSame([Object.fromEntries(flags), unclear], [FLAGS, []], form);
    }
  }
  const file = saved("etcd.yml", CONFIG);
  t.strictSame(await flagsOf(`ETCD_NAME=ignored\nETCD_CONFIG_FILE=${file}\n`), {
    ...FLAGS,
    "config-file": file,
  });
});

t.test("a config file is read by etcd's rules", async (t) => {
  const section = "client-transport-security:\n  client-cert-auth";
  t.strictSame(await flagsOf(`${section}: yes`), { "client-cert-auth": "true" });
  t.strictSame(await flagsOf(`${section.toUpperCase()}: On\nname: a\nname: b`), {
    "client-cert-auth": "true",
    name: "b",
  });
  const { flags, remarks } = await read(
    `client-cert-auth: true\nclient-crl-file: /a\n${section}: no\n  crl-file: /b`,
  );
  t.strictSame(Object.fromEntries(flags), { "client-cert-auth": "false" });
  t.strictSame(
    remarks.map(({ flag }) => flag),
    ["client-cert-auth", "client-crl-file", "crl-file"],
  );
});

t.test("what a shell, systemd or the kubelet might read in another way is unclear", async (t) => {
  const texts = [
    "export ETCD_NAME=n1",
    "ETCD_CLIENT_CERT_AUTH=true # on",
    "ETCD_NAME=$HOSTNAME",
    "ETCD_NAME = n1",
    "# a comment that goes on \\\nETCD_CLIENT_CERT_AUTH=true",
    "ETCD_NAME=n1\n. /etc/etcd/more",
    'ETCD_NAME=n1\nOPTIONS="--client-crl-file=/crl"',
    `ETCD_OPTS='--name "n 1"'`,
    "etcd --name --client-cert-auth",
    "etcd --client-cert-auth true",
    "etcd --name n1 $MORE",
    "etcd --name n1\n  --client-cert-auth",
    "docker run -e ETCD_CLIENT_CERT_AUTH=true image etcd --name n1",
    "name: n1\n\tdata-dir: x\n",
    "name: *other",
    "[Service]\nExecStart=/usr/bin/etcd --name n1",
    podWith({ command: ["etcd"], env: [{ name: "ETCD_CLIENT_CRL_FILE", valueFrom: {} }] }),
    podWith({ command: ["etcd"], envFrom: [] }),
    podWith({ command: ["etcd", "--name=$(POD)"] }),
    podWith({ command: ["/entry.sh", "--name=n1"] }),
  ];
  for (const text of texts) t.not((await read(text)).unclear.length, 0, text);
  t.match((await read("ETCD_NAME=n1\n\nexport A=1")).unclear.join(), /form:3: /);
});

t.test("a unit is what systemd says of it", async (t) => {
  const unit = async (line: string) => {
    const shown = [
      `FragmentPath=${saved("store.service", "[Service]")}`,
      `Environment=ETCD_NAME=n0 "ETCD_DATA_DIR=/srv/etcd data" URLS=${URLS}`,
      `EnvironmentFiles=${saved("store", "ETCD_NAME=n1\nETCD_CLIENT_CERT_AUTH=true")} (ignore_errors=no)`,
      "EnvironmentFiles=/nonexistent (ignore_errors=yes)",
      `ExecStart={ path=/x ; argv[]=${line} ; ignore_errors=no ; pid=0 }`,
    ];
    saved("store.service.shown", shown.join("\n"));
    const { flags, unclear, unit } = await readSaved("store.service");
    return unclear.length > 0 ? "unclear" : { unit, ...Object.fromEntries(flags) };
  };
  const urls = `\${URLS}`;
  for (const line of [
    `/usr/bin/etcd $DAEMON_ARGS --listen-client-urls ${urls}`,
    `/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --listen-client-urls="${urls}"`,
  ])
    t.strictSame(await unit(line), { unit: "store.service", ...FLAGS });
  for (const line of [
    "/usr/local/bin/etcd.sh",
    "/bin/sh -c . /etc/etcd.env; etcd",
    "/usr/bin/etcd $(cat /flags)",
  ])
    t.equal(await unit(line), "unclear");
});

t.test("what is no configuration of etcd is refused by its name", async (t) => {
  for (const text of ["", "PATH=/bin\n", "etcd:x:902:902::/var/lib/etcd:\n"])
    await t.rejects(read(text), /form' has no etcd option/);
  const pod = "kind: Pod\nspec:\n  containers: [{ name: api, command: [kube-apiserver] }]\n";
  await t.rejects(read(pod), /is not a Pod with an etcd container/);
  await t.rejects(readSaved(join(directory, "absent")), /cannot read .*ENOENT/);
});
