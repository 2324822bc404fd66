import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { signalPid } from "../../src/system/processes/held-processes.ts";
import { sharedCluster } from "../framework/clusters/shared-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { endOf } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";

const PRELUDE = `
await() { until grep -qs "$1" "$2"; do sleep 0.02; done; }
program() { printf '#!/bin/bash\n%s\n' "$2" >"$1"; chmod +x "$1"; }
`;

/** Declares a test that runs a bash script in an empty directory, and compares what it prints. */
function script(title: string, text: string, stdout: string, skip: string | false = false): void {
  t.test(title, { timeout: 90_000, skip }, async (t) => {
    const KVD_ENDPOINTS = (await sharedCluster(1)).endpoints().join(",");
    const PATH = [join(REPOSITORY, "bin"), dirname(process.execPath), process.env["PATH"]].join(":");
    await withDirectory(async (cwd) => {
      const env = { PATH, KVD_ENDPOINTS, TMPDIR: cwd, NODE_OPTIONS: "--throw-deprecation" };
      const shell = spawn("bash", ["-c", PRELUDE + text], {
        cwd,
        env,
        detached: true,
        timeout: 60_000,
        stdio: ["ignore", "pipe", "pipe"],
      });
      shell.on("exit", () => signalPid(-present(shell.pid, "it has run"), "SIGKILL"));
      const ended = await endOf(shell);
      t.same([ended.status, ended.stdout], [0, stdout], { stderr: ended.stderr });
    });
  });
}

const manual = ["configuration", "recipes", "testing", "kvcli"]
  .map((name) => readFileSync(join(REPOSITORY, `docs/guides/${name}.md`), "utf8"))
  .join("\n");
const [pipeline, configuration, worker, register, discover, cron, unitTest] = [
  ...manual.matchAll(/```sh\n(.*?)\n```/gs),
].map(([, recipe]) => recipe);

script(
  "guide: a pipeline applies what was reviewed, and the service reloads each configuration",
  `program reload 'jq -j .mode app.json >>seen'
  echo "mode: none" >base.yaml
  deploy() { echo "mode: $1" >prod.yaml; { ${pipeline}; } >log 2>&1; }
  deploy one
  ${configuration?.split("\n")[0]} &
  await one seen; deploy two; await two seen; cat seen`,
  "onetwo",
);

script(
  "a reader that leaves early neither stops a change nor hides drift",
  `seq 3000 | sed 's/.*/K&=old/' >c.env
  kvcli apply --prefix app/ c.env --in-parts --dry-run | head -1; echo \${PIPESTATUS[0]}
  kvcli apply --prefix app/ c.env --in-parts --yes | head -1; kvcli count app/
  before=$(kvcli put app/K1 old -o json | jq .revision); kvcli del --prefix app/ --yes -q
  kvcli restore --prefix app/ --rev $before --yes | true; kvcli count app/`,
  "create app/K1\n1\ncreate app/K1\n3000\n3000\n",
);

script(
  "recipe: the second worker starts when the first has ended",
  `program worker 'echo $$ >pid; echo $WHO >>seen; exec sleep 60'
  export WHO=first; ${worker} &
  await first seen
  WHO=second; kvcli() { sh -c 'echo $$ >waiter; exec kvcli "$@"' - "$@"; }
  ${worker} &
  unset -f kvcli
  until kvcli lock worker --show | grep -q waiters=1; do :; done
  kill -USR2 $(<waiter) # A waiter outlasts a reload.
  echo killed >>seen; kill $(<pid); await second seen; cat seen`,
  "first\nkilled\nsecond\n",
);

script(
  "recipe: a script with a background lock works only once it holds the lock",
  `program first 'echo first >>seen; until kvcli lock job --show | grep -q waiters=1; do :; done; echo done >>seen'
  kvcli lock job -- ./first &
  await first seen
  { ${/```bash\n(exec 3<.*?)```/s.exec(manual)?.[1]} } >>seen
  kvcli lock job -- tr -d 0-9 <seen`,
  "first\ndone\nworking with token \n",
);

script(
  "recipe: the registry lists its instances",
  `program healthy true
  for ADDRESS in a:80 b:80; do
    ${register} &
    until kvcli get services/web/$ADDRESS -q; do :; done
  done
  ${discover}`,
  "a:80\nb:80\n",
);

script(
  "recipe: one host runs the cron job",
  `program report 'echo ran'; date() { echo today; }
  (${cron}) & ${cron}; wait; ${cron}`,
  "ran\n",
);

script(
  "recipe: the cron job fails if it cannot tell who is first",
  `program report 'echo ran'; kvcli() { return 5; }
  ${cron}; echo $?`,
  "5\n",
);

script(
  "recipe: the cron job runs although the response to the winning write was lost",
  `program report 'echo ran'; kvcli() { command kvcli "$@" && if [ $1 = put ]; then return 4; fi; }
  ${cron}`,
  "ran\n",
);

script(
  "recipe: a unit test has its own server, and leaves nothing",
  `(${unitTest}) >&2; echo $?; kvcli count visits -o value; ls`,
  "0\n0\n",
);

script(
  "a script stops if dev up fails",
  `touch file
  for flags in "-d file/c" --no-such-flag; do (set -e; source <(kvadm dev up $flags); echo went on); echo $?; done`,
  "1\n1\n",
);

script(
  "dev up quotes its paths",
  `source <(kvadm dev up -n 1 --encrypted --etcd -d "it's here"); kvadm dev down -d "it's here"
  test -f "$KVD_KEY_FILE" -a -f "$ETCDCTL_CACERT"`,
  "",
);

script(
  "a shared pipe or socket stays blocking",
  `kvcli put k v -q
  check() {
    rm -f ready; kvcli watch k --now --exec 'echo out; echo err >&2; echo $KVD_VERSION >ready' 2>&1 &
    await . ready; await $(kvcli put k v | sed 's/.*version=//') ready
    me=$BASHPID; echo $(( $(sed -n 's/^flags://p' /proc/$me/fdinfo/1) & 04000 )) >>modes; kill $!; wait
  }
  check | cat >&2; check >&2; cat modes`,
  "0\n0\n",
);

script(
  "a daemon that --exec starts does not hold up the watch, and can write after its end",
  `kvcli put k one -q
  program daemon 'until [ -f go ]; do sleep 0.02; done; echo alive'
  kvcli watch k --write file --once --exec './daemon &' >log &
  await one file; kvcli put k two -q; wait $!; cat file; touch go; await alive log`,
  "two",
);

script(
  "--exec passes on a character that arrives in two parts, and may finish after SIGINT",
  `kvcli put k v -q
  program halves 'printf "caf\\303" >&2; until [ -f go ]; do sleep 0.02; done; printf "\\251" >&2'
  kvcli watch k --now --exec ./halves 2>log &
  await caf log; kill -INT $!; touch go; wait $!; echo $?; cat log`,
  "130\ncafé",
);

script(
  "--debounce runs the command once for a burst, and resumes at its beginning",
  `first=$(kvcli put a 0 -o value); kvcli mput b=1 c=2 -q
  kvcli watch --prefix '' --from $first --debounce 500ms --exec 'echo $KVD_KEY; false' 2>err
  grep -c "resume with --from $first$" err
  kvcli watch --prefix '' --from $((first + 1)) --once --debounce 100ms --exec cat`,
  "c\n1\n2",
);

script(
  "a lock without input is refused, or holds until a signal",
  `kvcli lock job 2>&1 | grep -o -e --until-signal
  kvcli lock job --until-signal >token &
  await . token; kvcli lock job --wait 0 -- true; echo $?
  kill $!; wait $!; echo $?; kvcli lock job --show; echo $?`,
  "--until-signal\n1\n143\n1\n",
);

script(
  "USR1 and USR2 reach the locked command alone, and open no debugger",
  `program service 'trap "echo one" USR1; trap "echo two" USR2
    (until [ -f go ]; do sleep 0.02; done; echo finished) & echo up; until wait; do :; done'
  kvcli lock job -- ./service >log 2>&1 &
  await up log; kill -USR1 $!; await one log; kill -USR2 $!; await two log; touch go; wait $!; cat log
  kvcli put k first -q; kvcli watch k --now --once 2>&1 >log &
  await first log; kill -USR1 $!; kvcli put k second -q; wait $!`,
  "up\none\ntwo\nfinished\n",
);

script(
  "under nohup, a locked job and a watch outlast a hang-up",
  `program job 'echo up >ready; until [ -f go ]; do sleep 0.02; done; echo finished'
  revision=$(kvcli put k v -o value); set -m
  for verb in "lock job --" "watch k --from $revision --once --exec"; do
    rm -f ready go; nohup kvcli $verb ./job &
    await up ready; kill -HUP -- -$!; touch go; wait $!; echo $?
  done`,
  "finished\n0\nfinished\n0\n",
);

script(
  "--write names a bind mount as the cause",
  `kvcli put k v -q; touch a b
  unshare -rm sh -c 'mount --bind a b; kvcli watch k --write b' 2>&1 | grep -o 'mount point'; ls`,
  "mount point\na\nb\n",
  spawnSync("unshare", ["-rm", "true"]).status !== 0 && "it needs a mount namespace",
);

script(
  "the command of a watch finishes although SIGTERM has ended the watch",
  `kvcli put term/cfg one -q
  kvcli watch term/cfg --now --exec 'echo begun; until [ -e go ]; do sleep 0.02; done; echo finished' >seen &
  await begun seen; kill $!; wait $!; echo $?; touch go; await finished seen; cat seen`,
  "143\nbegun\nfinished\n",
);

script(
  "a lock without a command outlasts a reload",
  `kvcli lock reloaded --until-signal >token &
  await . token; kill -USR2 $!; kill $!; wait $!; echo $?`,
  "143\n",
);
