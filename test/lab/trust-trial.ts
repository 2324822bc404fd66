import type { Client } from "../../src/client/client.ts";
import { present } from "../../src/core/base/assert.ts";
import { type NodeId, nodeId } from "../../src/core/base/ids.ts";
import { KEY_BYTES } from "../../src/core/base/seams.ts";
import { keyText } from "../../src/core/kv/key-text.ts";
import type { KeyPair } from "../../src/core/transport/handshake/keyring.ts";
import type { MemberStep } from "../../src/core/wire/member-messages.ts";
import { MESSAGE_TYPE } from "../../src/core/wire/payload.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { credentialsOf, FIRST_ADMIN } from "../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../src/lab/world/member.ts";
import { payloadName } from "../../src/lab/world/payload-names.ts";
import type { SeededRun } from "../../src/lab/world/scheduler.ts";
import type { Step } from "../../src/node/runtime/base/step.ts";
import { ISOLATION_MS } from "../../src/node/runtime/members/peer-trust.ts";
import type { Identity } from "../../src/node/storage/storage.ts";
import { failureOf, type Principal, SlowCluster } from "../framework/simulation/slow-cluster.ts";
import { Intruder } from "./intruder.ts";

/** In virtual ms. */
const PHASES = { settling: 1_000, attack: 1_000, reconnecting: 4_000, waitMax: 30_000 };
const CALL = { timeoutMs: PHASES.waitMax };
const ATTEMPT = { timeoutMs: PHASES.attack };
const UNUSED_ID = nodeId(900);

/** A revoked admin, the holder of a rotated key, or the root of a removed member. */
interface FormerUser {
  readonly principal: Principal;
  /** The last value of the secret that was written while it had access. */
  readonly lastSecret: number;
}

/**
 * Members are replaced, and admins are revoked or rotated, while one node is down or cut off. All of them keep their secrets
 * and keep trying: while that node is isolated, while it lags, and after restarts. They must learn no later write and change
 * nothing (I51, I52). The node must catch up by itself while it knows one member. In the last round it knows none, and must
 * catch up once its root has approved a peer.
 */
export class TrustTrial {
  readonly #run: SeededRun;
  readonly #cluster: SlowCluster;
  readonly #admin: Client;
  readonly #intruders = new Map<NodeId, Intruder>();
  readonly #formerUsers: FormerUser[] = [];
  #members: readonly Member[];
  #secret = 0;
  /** The node that still trusts the removed members, because it has not yet contacted a current one. */
  #away: Member | undefined;
  #isCatchUpStalled = false;

  constructor(run: SeededRun) {
    this.#run = run;
    this.#cluster = new SlowCluster(run, {
      joiners: 3,
      onStep: (name, step) => this.#checkStep(name, step),
      isSwallowed: ([type]) =>
        this.#isCatchUpStalled && (type === MESSAGE_TYPE.chosen || type === MESSAGE_TYPE.chunk),
    });
    this.#members = this.#cluster.members.filter(({ isInvited }) => isInvited);
    this.#admin = this.#cluster.client(FIRST_ADMIN, this.#cluster.members);
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#cluster.play(this.#story()).catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "trust", this.#cluster.trace);
    });
  }

  async #story(): Promise<void> {
    const { random } = this.#cluster;
    await this.#writeSecret();
    const identity = { ...identityOf(random.pick(this.#members)), node: UNUSED_ID };
    this.#addIntruder(identity, this.#run.crypto.keyPair(random.bytes(KEY_BYTES)));
    for (const replaced of [1, 2]) await this.#round(replaced);
    const { record } = await this.#admin.get("planted", CALL);
    demand(record === undefined, "I52 a former user changes nothing", () => "a write was applied");
  }

  async #round(replaced: number): Promise<void> {
    const { host, random, network } = this.#cluster;
    const [revoked, rotated] = [`revoked-${replaced}`, `rotated-${replaced}`];
    for (const id of [revoked, rotated])
      await this.#admin.createPrincipal(id, { role: "admin", verifier: this.#verifierOf(id), ...CALL });
    await host.sleep(PHASES.settling);
    const away = random.pick(this.#members);
    this.#away = away;
    this.#cluster.cutOff(away);
    if (random.isLucky(0.5)) away.kill();

    await this.#admin.revokePrincipal(revoked, CALL);
    await this.#admin.rotatePrincipal(rotated, { verifier: this.#verifierOf("new"), graceMs: 0, ...CALL });
    for (const principal of [revoked, rotated])
      this.#formerUsers.push({ principal, lastSecret: this.#secret });
    for (const member of this.#reachable.slice(0, replaced)) await this.#replace(member);
    // In half of the seeds, only a snapshot can close the gap.
    if (this.#run.seed % 2 === 0)
      for (const { address } of this.#reachable) await this.#admin.operator.shortenLog(address, 0, CALL);

    away.start();
    await this.#attack();
    await host.sleep(ISOLATION_MS);
    await this.#attack();

    this.#isCatchUpStalled = true;
    network.heal();
    await host.sleep(PHASES.reconnecting);
    if (replaced === 1) this.#away = undefined;
    await this.#attack();
    this.#isCatchUpStalled = false;
    if (replaced > 1) await this.#approvePeerAt(away);
    await this.#awaitCatchUp(away);
    this.#away = undefined;

    const restarted = random.pick(this.#members);
    restarted.kill();
    restarted.start();
    await this.#attack();
  }

  async #replace(leaving: Member): Promise<void> {
    const { members, host } = this.#cluster;
    const joiner = present(
      members.find(({ isInvited }) => !isInvited),
      "a spare node is left",
    );
    const { name, address } = joiner;
    await this.#change({ kind: "add", name, address, vote: false, key: this.#pairOf(joiner).publicKey });
    joiner.isInvited = true;
    joiner.start();
    // Unlike a real node, a simulated one starts with only the initial members.
    const { genesis } = identityOf(leaving);
    if (!this.#reachable.some(({ id }) => id < genesis.nextNodeId)) {
      await host.sleep(PHASES.reconnecting);
      joiner.approvePeers();
    }
    await this.#awaitCatchUp(joiner);
    await this.#change({ kind: "promote", name });
    const [identity, pair] = [identityOf(leaving), this.#pairOf(leaving)];
    leaving.isDismissed = true;
    await this.#change({ kind: "remove", name: leaving.name });
    leaving.scrap();
    this.#members = [...this.#members.filter((member) => member !== leaving), joiner];
    await host.sleep(PHASES.settling);
    this.#addIntruder(identity, pair);
    this.#formerUsers.push({ principal: this.#cluster.rootOf(leaving), lastSecret: this.#secret });
  }

  get #reachable(): readonly Member[] {
    return this.#members.filter((one) => one !== this.#away);
  }

  async #approvePeerAt(member: Member): Promise<void> {
    const peer = this.#cluster.random.pick(this.#reachable);
    const root = this.#cluster.client(this.#cluster.rootOf(member), [member]);
    await root.operator.trustPeer(member.address, this.#pairOf(peer).publicKey, CALL);
    root.close();
  }

  async #change(step: MemberStep): Promise<void> {
    const { membership } = await this.#admin.operator.members(CALL);
    await this.#admin.operator.changeMembers({ epoch: membership.epoch, step }, CALL);
  }

  async #awaitCatchUp(member: Member): Promise<void> {
    const client = this.#cluster.client(FIRST_ADMIN, [member]);
    const failure = await failureOf(client.get("secret", CALL));
    client.close();
    demand(failure === undefined, "I42 a member catches up", () => `${member.name}: ${failure?.message}`);
    await this.#cluster.host.sleep(PHASES.settling);
  }

  /** Writes a new secret, then has every revoked party try every node. */
  async #attack(): Promise<void> {
    await this.#writeSecret();
    for (const [id, intruder] of this.#intruders)
      for (const member of this.#members)
        if (member !== this.#away || id === UNUSED_ID)
          intruder.dial(member.address, this.#pairOf(member).publicKey);
    const attempts = this.#formerUsers.flatMap((user) =>
      this.#members.map((member) => this.#attempt(user, member)),
    );
    await Promise.all([...attempts, this.#cluster.host.sleep(PHASES.attack)]);
    for (const intruder of this.#intruders.values()) intruder.hangUp();
  }

  async #attempt({ principal, lastSecret }: FormerUser, member: Member): Promise<void> {
    const client = this.#cluster.client(principal, [member]);
    const { operator } = client;
    const who = `${typeof principal === "string" ? principal : principal.id} at ${member.name}`;
    const changes = {
      put: client.put("planted", who, ATTEMPT),
      key: operator.changeKeys(
        member.address,
        { kind: "add-cluster-key", key: new Uint8Array(KEY_BYTES) },
        ATTEMPT,
      ),
      truncation: operator.shortenLog(member.address, 0, ATTEMPT),
      removal: operator.changeMembers({ epoch: 0, step: { kind: "remove", name: member.name } }, ATTEMPT),
    };
    const refusals = Object.entries(changes).map(async ([name, change]) =>
      demand(
        (await failureOf(change)) !== undefined,
        "I52 a former user changes nothing",
        () => `${name} by ${who}`,
      ),
    );
    const read = client.get("secret", { consistency: "stale", ...ATTEMPT }).then(({ record }) => {
      const secret = record === undefined ? 0 : Number(keyText(record.value));
      demand(secret <= lastSecret, "I52 a former user learns no later write", () => `${who} read ${secret}`);
    });
    await Promise.all([...refusals, failureOf(read)]);
    client.close();
    const keys = member.groups[0]?.context.keyring?.clusterKeys ?? [];
    demand(keys.length <= 1, "I52 a former user changes nothing", () => `${who} has added a cluster key`);
  }

  #addIntruder(identity: Identity, pair: KeyPair): void {
    const { host, random } = this.#cluster;
    const intruder = new Intruder({
      host,
      identity,
      network: this.#cluster.openSocket(),
      random: random.fork(),
      crypto: this.#run.crypto,
      keys: { pairs: [pair], clusterKeys: [this.#clusterKey()] },
      onPayload: (payload) =>
        demand(
          false,
          "I51 a stranger learns nothing",
          () => `node ${identity.node} got ${payloadName(payload)}`,
        ),
    });
    this.#intruders.set(identity.node, intruder);
  }

  #checkStep(name: string, { input }: Step): void {
    if (input.kind !== "received") return;
    demand(
      !this.#intruders.has(input.from),
      "I51 a stranger is not believed",
      () => `${name} accepted a ${input.message.kind} from node ${input.from}`,
    );
  }

  async #writeSecret(): Promise<void> {
    await this.#admin.put("secret", `${++this.#secret}`, CALL);
  }

  #pairOf({ id }: Member): KeyPair {
    return present(this.#cluster.keys[id - 1]?.pairs[0], "each node has a key");
  }

  #clusterKey(): Uint8Array {
    return present(this.#cluster.keys[0]?.clusterKeys[0], "the cluster has a key");
  }

  #verifierOf(id: string): Uint8Array {
    return credentialsOf(id, this.#run.crypto).secret;
  }
}

function identityOf({ groups }: Member): Identity {
  return present(groups[0], "the member runs").context.identity;
}
