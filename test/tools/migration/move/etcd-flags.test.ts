import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { readEtcdFlags, runningEtcds } from "../../../../src/tools/migration/move/etcd-flags.ts";

const directory = mkdtempSync(join(tmpdir(), "kvd-flags-"));
t.teardown(() => rmSync(directory, { recursive: true }));

function saved(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

const FLAGS = {
  name: "n1",
  "data-dir": "/srv/etcd data",
  "listen-client-urls": "https://127.0.0.1:2379,https://10.0.0.1:2379",
  "client-cert-auth": "true",
};
const URLS = FLAGS["listen-client-urls"];
const CONFIG = `name: n1\ndata-dir: '/srv/etcd data'\nwal-dir:\nlisten-client-urls: ${URLS}\nclient-transport-security:\n  client-cert-auth: true\n  cert-file:\n`;

const FORMS = {
  "a manifest whose volume lies elsewhere": `apiVersion: v1
kind: Pod
spec:
  containers:
  - { name: sidecar, command: [sleep, "--name=other"] }
  - name: etcd
    command: [etcd, "--name=$(NAME)", --data-dir=/var/lib/etcd, --client-cert-auth]
    env: [{ name: NAME, value: n1 }, { name: ETCD_LISTEN_CLIENT_URLS, value: "${URLS}" }]
    volumeMounts: [{ name: data, mountPath: /var/lib/etcd }]
  volumes: [{ name: data, hostPath: { path: /srv/etcd data } }]
`,
  "a manifest with a shell": JSON.stringify({
    kind: "Pod",
    spec: {
      containers: [
        {
          name: "etcd",
          command: [
            "sh",
            "-c",
            `exec etcd --name n1 \\\n --data-dir '/srv/etcd data' --client-cert-auth --listen-client-urls ${URLS}`,
          ],
        },
      ],
    },
  }),
  "a config file": `# etcd\n${CONFIG}`,
  "an environment file": `## Note: see the manual\n#ETCD_NAME="default"\nexport ETCD_NAME='n1' # this one\nIP=10.0.0.1
ETCD_DATA_DIR="/srv/etcd data"\nETCD_LISTEN_CLIENT_URLS="https://127.0.0.1:2379,\\\nhttps://\${IP}:2379"\nETCD_WAL_DIR=
ETCD_UNSUPPORTED_ARCH=arm64\nETCDCTL_API=3\nDAEMON_ARGS="--client-cert-auth"\n`,
  "an environment file that names a config file": `ETCD_NAME=ignored\nETCD_CONFIG_FILE=${saved("etcd.yml", CONFIG)}\n`,
  "a unit": `[Service]\nEnvironment="ETCD_DATA_DIR=/srv/etcd data" ETCD_NAME=n0\nEnvironmentFile=-/nonexistent
EnvironmentFile=${saved("etcd.env", `ETCD_LISTEN_CLIENT_URLS=${URLS}\n`)}\nExecStart=/usr/local/bin/etcd \\\n  --name n1 \\\n  -client-cert-auth\n`,
  "a command line": `docker run --name etcd image /bin/etcd --name=n1 --client-cert-auth=true --data-dir="/srv/etcd data" --listen-client-urls ${URLS}`,
};

t.test("every form of a configuration gives the same flags, however it was saved", async (t) => {
  for (const [form, text] of Object.entries(FORMS)) {
    const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`;
    for (const content of [text, windows, Buffer.from(windows, "utf16le")])
      t.strictSame(Object.fromEntries(await readEtcdFlags(saved("form", content))), FLAGS, form);
  }
});

t.test("a process gives its flags and variables, with paths from its directory", async (t) => {
  const child = spawn("sh", ["-c", "echo; read _", "--data-dir", "data"], {
    argv0: "etcd",
    cwd: directory,
    env: { ETCD_NAME: "n1" },
  });
  t.teardown(() => child.kill());
  // At "spawn" the kernel may not show the command line yet.
  await once(child.stdout, "data");
  t.ok(runningEtcds().includes(`${child.pid}`));
  t.match(Object.fromEntries(await readEtcdFlags(`${child.pid}`)), {
    name: "n1",
    "data-dir": join(directory, "data"),
  });
});

t.test("what is no configuration of etcd is refused by its name", async (t) => {
  const refusals = [
    ["", /wrong' has no option of etcd/],
    ["PATH=/bin\n", /wrong' has no option of etcd/],
    [
      "kind: Pod\nspec:\n  containers: [{ name: api, command: [kube-apiserver] }]\n",
      /is no Pod with a container of etcd/,
    ],
    ["name: n1\n\tdata-dir: x\n", /wrong:2: not YAML/],
  ] as const;
  for (const [text, message] of refusals) await t.rejects(readEtcdFlags(saved("wrong", text)), message);
  await t.rejects(readEtcdFlags(join(directory, "absent")), /cannot read .*ENOENT/);
  await t.rejects(readEtcdFlags(`${process.pid}`), /no etcd runs as process/);
});
