import { type Node, onAll } from "./cluster.ts";

/** Writes through this machine's API server twice a second, and prints the time of each success. */
const WRITER = `pair=/etc/kubernetes/pki/apiserver-kubelet-client
until [ -e /run/enough ]; do
  curl -ksf --max-time 5 -o /dev/null --cert $pair.crt --key $pair.key \\
    -X PATCH -H content-type:application/merge-patch+json \\
    -d '{"metadata":{"annotations":{"beat":"'$EPOCHREALTIME'"}}}' \\
    https://127.0.0.1:6443/api/v1/namespaces/default &&
    echo $EPOCHREALTIME && touch /run/written
  sleep 0.5
done
rm /run/enough`;

/** Prints the longest time between two writes through an API server of these machines, from before `event` until after it. */
export async function measurePause(nodes: readonly Node[], event: () => Promise<unknown>): Promise<void> {
  const untilWritten = () =>
    onAll(nodes, (node) => node.run("rm -f /run/written").then(() => node.until("test -e /run/written")));
  const [outputs] = await Promise.all([
    onAll(nodes, (node) => node.run(WRITER)),
    untilWritten()
      .then(event)
      .then(untilWritten)
      .finally(() => onAll(nodes, (node) => node.run("touch /run/enough"))),
  ]);
  const pauses = outputs.map((output) => {
    const times = output.split("\n").map(Number);
    return Math.max(...times.map((time, index) => time - (times[index - 1] ?? time))).toFixed(1);
  });
  console.log(`the longest pause between writes, by API server: ${pauses.join(", ")} s`);
}
