import assert from "node:assert/strict";
import { type Nodes, step } from "./cluster.ts";
import { untilShopAnswers } from "./shop.ts";

const PRELUDE = `k() { kubectl -n shop "$@"; }
restore() { kvcli kube restore -n shop "$@"; }
note_time() { date -u +%FT%T.%3NZ > then; }`;

/** `cause` ends with the restore that gives the advice. `remedy` follows it, and fails unless that has helped. */
const CASES = [
  {
    advice: /its name is now used by another object/,
    cause: `k create cm menu --from-literal tea=green; note_time; k delete cm menu; k create cm menu
      restore cm/menu --yes`,
    remedy: "restore cm/menu --at $(cat then) --manifests | k apply -f -; k get cm menu -o yaml | grep green",
  },
  {
    advice: /cannot change; delete the object, then restore it/,
    cause: `note_time; k patch cm menu -p '{"immutable":true,"data":{"tea":"black"}}'
      restore cm/menu --at $(cat then) --yes`,
    remedy:
      "k delete cm menu; restore cm/menu --at $(cat then) --yes; k get cm menu -o yaml | grep 'tea: green'",
  },
  {
    advice: /has taken its address/,
    cause: `k delete service web; k create service clusterip rival --clusterip 10.96.0.20 --tcp 80
      restore service/web --yes`,
    remedy: "k delete service rival; k create service clusterip rival --tcp 80",
  },
  {
    advice: /apply its manifest without spec.nodeName/,
    cause: `k run stray --image localhost/shell:1 --overrides '{"spec":{"nodeName":"gone"}}'
      k delete pod stray --force
      restore pod/stray --dry-run`,
    remedy: `restore pod/stray --manifests | grep -v nodeName | k apply -f -
      k wait --for=condition=Ready --timeout=5m pod/stray`,
  },
  {
    advice: /repeat this restore once it is gone/,
    cause: "k delete pod stray --grace-period 3600 --wait=false; restore pod/stray --yes",
    remedy: `ctr -n k8s.io tasks kill -s KILL $(basename $(k get pod stray -o jsonpath={..containerID}))
      k wait --for=delete --timeout=5m pod/stray; restore pod/stray --yes
      k wait --for=condition=Ready --timeout=5m pod/stray`,
  },
];

export async function followRemedies([node]: Nodes): Promise<void> {
  for (const { advice, cause, remedy } of CASES) {
    step(`kvd says "${advice.source}"`);
    assert.match(await node.run(`${PRELUDE}\n${cause} || [ $? = 1 ]`), advice);
    await node.run(`${PRELUDE}\n${remedy}`);
  }
  await untilShopAnswers(node);
}
