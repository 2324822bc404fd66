import type { Client } from "../../src/client/client.ts";
import { present } from "../../src/core/base/assert.ts";
import { equalBytes } from "../../src/core/base/bytes.ts";
import { ROOT_GROUP } from "../../src/core/base/ids.ts";
import { rightsOf } from "../../src/core/kv/access/rights.ts";
import { keyText, textBytes } from "../../src/core/kv/key-text.ts";
import { decodePeer } from "../../src/core/wire/members/peer-codec.ts";
import { payloadKind } from "../../src/core/wire/payload.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { credentialsOf, FIRST_ADMIN } from "../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../src/lab/world/member.ts";
import type { SeededRun } from "../../src/lab/world/scheduler.ts";
import { failureOf, SlowCluster } from "../framework/simulation/slow-cluster.ts";

/** In virtual ms. */
const PHASES = {
  bootstrap: 3_000,
  watching: 1_000,
  grace: 500,
  absenceMax: 2_000,
  viewMax: 100,
  returning: 2_000,
};
const KEYS = ["home/secret", "shard/secret"];
const CALL = { timeoutMs: 20_000 };
const LOSSES = ["revoked", "narrowed", "rotated", "rotated with a grace"] as const;

/**
 * A principal watches a key of the root group and a sharded key, with the library and through a gateway. It then loses its
 * permission, and the keys change. The watches must not show that change (I49), whether their member is current or has been
 * cut off.
 */
export class RightsTrial {
  readonly #cluster: SlowCluster;
  readonly #run: SeededRun;
  /** The gateway's handler for updates to the principal table. */
  #onTable = (): void => undefined;
  #isHomeLate = false;

  constructor(run: SeededRun) {
    this.#run = run;
    this.#cluster = new SlowCluster(run, {
      isSwallowed: (payload) => this.#isHomeLate && hasEntriesOfHome(payload),
    });
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#cluster.play(this.#story()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "rights", this.#cluster.trace);
    });
  }

  async #story(): Promise<void> {
    const { host, members, random } = this.#cluster;
    await host.sleep(PHASES.bootstrap);
    const member = random.pick(members);
    const admin = this.#cluster.client(
      FIRST_ADMIN,
      members.filter((other) => other !== member),
    );
    await admin.shards.spread("shard/", 1);
    await host.sleep(PHASES.bootstrap);
    const gateway = this.#cluster.gateway(member, () =>
      host.sleep(random.below(PHASES.viewMax)).then(() => this.#onTable()),
    );
    for (const isCutOff of [false, true])
      for (const [index, loss] of LOSSES.entries()) {
        const id = `${isCutOff ? "late" : "current"}-${index}`;
        await admin.createPrincipal(id, { role: "read-only", verifier: this.#verifierOf(id), ...CALL });
        await host.sleep(PHASES.watching);
        const seen = this.#watch(id, member, gateway.client);
        await host.sleep(PHASES.watching);
        for (const key of KEYS) await admin.put(key, "before", CALL);
        await host.sleep(PHASES.watching);
        if (isCutOff) this.#cluster.cutOff(member);
        await this.#takeRight(admin, id, loss);
        for (const key of KEYS) await admin.put(key, "after", CALL);
        await this.#heal();
        for (const [watch, values] of seen)
          demand(
            values.join() === "before",
            "I49 a watch ends with its right",
            () => `${id} was ${loss}, and its watch of ${watch} saw [${values}]`,
          );
      }
  }

  /** Returns the values that each watch has seen so far. */
  #watch(id: string, member: Member, gateway: Client): ReadonlyMap<string, readonly string[]> {
    const { state, time } = present(member.groups[0], "the member runs");
    const ended = new AbortController();
    this.#onTable = () => {
      const stored = state.machine.principals.get(id);
      const hasKey =
        stored &&
        (equalBytes(stored.verifier, this.#verifierOf(id)) || time.timeMs < (stored.former?.untilMs ?? 0));
      if (!hasKey || stored.prefix.length > 0) ended.abort();
    };
    const rights = rightsOf(id, state.machine.principals.get(id));
    const [library, http] = [this.#cluster.client(id, [member]), gateway.onBehalfOf({ rights, source: "" })];
    const seen = new Map<string, string[]>();
    for (const key of KEYS) {
      const watches = { library: library.watch({ key }), gateway: http.watch({ key, signal: ended.signal }) };
      for (const [way, watch] of Object.entries(watches)) {
        const values: string[] = [];
        seen.set(`${key} through the ${way}`, values);
        const read = async (): Promise<void> => {
          for await (const event of watch) if (event.kind === "put") values.push(keyText(event.record.value));
        };
        failureOf(read()).catch(this.#cluster.scheduler.fail);
      }
    }
    return seen;
  }

  async #takeRight(admin: Client, id: string, loss: (typeof LOSSES)[number]): Promise<unknown> {
    if (loss === "revoked") return admin.revokePrincipal(id, CALL);
    if (loss === "narrowed")
      return admin.changeAccess(
        { kind: "set-rights", id, role: "read-only", prefix: textBytes("other/"), grants: [] },
        CALL,
      );
    const graceMs = loss === "rotated" ? 0 : PHASES.grace;
    await admin.rotatePrincipal(id, { verifier: this.#verifierOf("new"), graceMs, ...CALL });
    return this.#cluster.host.sleep(graceMs);
  }

  /** The member catches up with the shards first, so it has their events before it learns of the revocation. */
  async #heal(): Promise<void> {
    const { host, network, random } = this.#cluster;
    await host.sleep(random.below(PHASES.absenceMax));
    network.heal();
    this.#isHomeLate = true;
    await host.sleep(PHASES.returning);
    this.#isHomeLate = false;
    await host.sleep(PHASES.returning);
  }

  #verifierOf(id: string): Uint8Array {
    return credentialsOf(id, this.#run.crypto).secret;
  }
}

function hasEntriesOfHome(payload: Uint8Array): boolean {
  const decoded = payloadKind(payload) === "peer" && decodePeer(payload);
  return (
    typeof decoded === "object" &&
    decoded.group === ROOT_GROUP &&
    ["accept", "chosen"].includes(decoded.message.kind)
  );
}
