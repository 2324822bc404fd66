// The entry `kvd/testing`. A process that is killed cannot clean up, so a second one keeps the server, and removes it
// when its input ends.
/// <reference lib="esnext.disposable" preserve="true" />
import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { join } from "node:path";
import { PACKAGE_ROOT } from "../../system/io/package-root.ts";
import { IS_NODE } from "../../system/io/runtime.ts";

const KEEPER = join(PACKAGE_ROOT, "build/programs/cli/test-server-keeper.js");

/** An empty, unencrypted single-node cluster on free ports of 127.0.0.1. */
export interface TestServer extends AsyncDisposable {
  /** `HOST:PORT`, for the option `endpoints` or for KVD_ENDPOINTS. */
  readonly endpoints: string;
  /** The HTTP API address. */
  readonly url: string;
  /** Stops the server and deletes its data. Idempotent. */
  stop(): Promise<void>;
}

/** Starts a server and waits until it is ready. It neither keeps this process alive nor outlives it. */
export async function startTestServer(): Promise<TestServer> {
  // Do not pass test runner options, such as loaders, to the server.
  const env = { ...process.env, NODE_OPTIONS: "" };
  // In its own process group, the keeper outlives a Ctrl-C.
  const keeper = spawn(IS_NODE ? process.execPath : "node", [KEEPER], { env, detached: true });
  const ended = new Promise((resolve) => keeper.once("exit", resolve));
  const line = await new Promise<string>((resolve, reject) => {
    const fail = (why: string): void => reject(new Error(`kvd's test server did not start: ${why}`));
    let complaint = "";
    keeper.once("error", ({ message }) => fail(`${message}; Node must be on the PATH`));
    keeper.once("close", (status, signal) => fail(complaint.trim() || `it exited with ${signal ?? status}`));
    keeper.stderr.on("data", (text) => (complaint += text));
    keeper.stdout.once("data", (text) => resolve(String(text)));
  });
  keeper.stdout.destroy();
  keeper.stderr.destroy();
  (keeper.stdin as Partial<Socket>).unref?.();
  keeper.unref();
  const stop = async (): Promise<void> => {
    keeper.ref();
    keeper.stdin.on("error", () => undefined).end();
    await ended;
  };
  return { ...JSON.parse(line), stop, [Symbol.asyncDispose]: stop };
}
