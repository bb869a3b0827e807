/**
 * The node program of the turnover scenario. On request it sets its tags, forgets other nodes, withdraws its backends
 * or leaves, and reports each action to the monitor.
 */
import { type Listed, PLACES_PER_BOOT, type TurnoverRecords } from "../../checkers/membership/turnover.ts";
import type { DatagramSocket, Host } from "../../sim/host.ts";
import { type Directory, startDirectory } from "../../systems/balancer/directory.ts";
import { backendsIn, VIP_PREFIX } from "../../systems/balancer/entries.ts";
import { parseBackend } from "../../systems/balancer/vip.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { onSinglePort } from "../../systems/kit/single-port.ts";
import { hasLeft } from "../../systems/membership/gm/record.ts";
import type { Member, Membership, Tags } from "../../systems/membership/membership.ts";
import { startMembership } from "../../systems/membership/node.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { UNTIDY_TEXTS } from "../untidy.ts";

export type Request = { readonly type: string; readonly id: number };

export const CLIENT_PORT = 7080;
const PEER_PORT = 7100;
export const CONTACT: string = `n1:${PEER_PORT}`;
/**
 * A time limit for `leave` and `withdraw` that outlasts all faults and the recovery from them, so that the call must be
 * confirmed.
 */
const PATIENT_US = 600_000_000;

export async function startNode(real: Host, options: MembershipOptions, hasDirectory: boolean): Promise<void> {
  // Half of the boots use a new port, and therefore a new node name. The old name stays dead, as in a rolling
  // deployment.
  const isReplaced = real.name !== "n1" && real.random.chance(500_000);
  const port = PEER_PORT + (isReplaced ? real.boot.incarnation : 0);
  const host = onSinglePort(real, { port, name: `${real.name}:${port}`, cluster: "turnover" });
  const tags = host.random.chance(600_000) ? tagsOf(host, 1) : {};
  const membership = await startMembership(host, { ...options, tags });
  const own = [{ service: "web", host: real.name, port: real.boot.incarnation, weight: 1 }];
  const directory = hasDirectory ? startDirectory(host, { membership, own: () => own, pollUs: 100_000 }) : null;
  new Operator(host, membership, directory).start(real, tags);
}

/** Returns random tags, with a `place` tag that orders them. The keys are sorted, as membership returns them. */
function tagsOf({ boot, random }: Host, count: number): Tags {
  const name = random.pick(UNTIDY_TEXTS);
  const entries = [
    ["place", `${boot.incarnation * PLACES_PER_BOOT + count}`],
    [name, random.pick(UNTIDY_TEXTS)],
  ];
  return Object.fromEntries(name < "place" ? entries.reverse() : entries);
}

class Operator {
  readonly #host: Host;
  readonly #membership: Membership;
  readonly #directory: Directory | null;
  #tagCount = 1;
  #hasLeft = false;

  constructor(host: Host, membership: Membership, directory: Directory | null) {
    this.#host = host;
    this.#membership = membership;
    this.#directory = directory;
  }

  /**
   * Starts reporting to the monitor and serving clients. Clients connect to the `real` host, whose name is the same in
   * every boot.
   */
  start(real: Host, tags: Tags): void {
    const host = this.#host;
    const { members, onMembers } = this.#membership;
    const backends = (): ReturnType<TurnoverRecords["turnover.started"]["backends"]> => this.#backends();
    this.#report("turnover.started", { name: host.name, members: () => this.#listed(members()), backends });
    this.#report("turnover.tagged", JSON.stringify(tags));
    onMembers(() => {
      if (host.random.chance(50_000)) this.#perform(host.random.pick(["tag", "forget"]));
      if (host.random.chance(200_000)) throw new Error("This listener throws on purpose.");
    });
    onMembers((list) => this.#report("turnover.notified", this.#listed(list)));
    const socket: DatagramSocket<Request> = real.net.open<Request>({
      port: CLIENT_PORT,
      codec: jsonCodec(),
      onMessage: (request, from) => {
        this.#perform(request.type);
        socket.send(from, request);
      },
    });
    host.onStop(() => {
      this.#perform("leave");
      return true;
    });
  }

  #perform(type: string): void {
    const host = this.#host;
    if (type === "leave") host.spawn(type, () => this.#leave());
    else if (type === "withdraw") host.spawn(type, () => this.#withdraw());
    else if (type === "list") return;
    else {
      let isRefused = false;
      try {
        if (type === "tag") this.#tag();
        else this.#forget();
      } catch (error) {
        if (!String(error).includes("has left the cluster")) throw error;
        isRefused = true;
      }
      host.always(isRefused === this.#hasLeft, "left-refuses-changes", () => ({ type, isRefused }));
    }
  }

  #tag(): void {
    const tags = this.#host.random.chance(100_000) ? {} : tagsOf(this.#host, ++this.#tagCount);
    this.#membership.setTags(tags);
    this.#report("turnover.tagged", JSON.stringify(tags));
  }

  #forget(): void {
    const { self, members, forget } = this.#membership;
    const others = members().filter(({ name }) => name !== self);
    const failed = others.filter(({ status }) => status === "failed");
    const { name, status } = this.#host.random.pick(failed.length > 0 ? failed : [...others, UNKNOWN]);
    const isForgotten = forget(name);
    if (isForgotten) this.#report("turnover.forgot", name);
    const actual = [isForgotten, members().find((member) => member.name === name)?.status ?? null];
    const expected = status === "failed" || status === "left" ? [true, "left"] : [false, status];
    this.#host.always(`${actual}` === `${expected}`, "forget-takes-effect", () => ({ about: name, actual, expected }));
  }

  async #withdraw(): Promise<void> {
    if (this.#directory !== null && !this.#hasLeft) await this.#call("withdraw", this.#directory.withdraw);
  }

  /**
   * Leaves the cluster and exits, after which the supervisor restarts the node. It sometimes lingers first, so that
   * further requests reach a node that has left.
   */
  async #leave(): Promise<void> {
    const { random, timers } = this.#host;
    if (random.chance(500_000)) await this.#withdraw();
    this.#hasLeft = true;
    this.#host.mark("turnover.leaving");
    await this.#call("leave", this.#membership.leave);
    if (random.chance(500_000)) await timers.sleep(random.between(1, 800_000));
    this.#host.exit("left the cluster");
  }

  async #call(call: "leave" | "withdraw", perform: (withinUs: number) => Promise<boolean>): Promise<void> {
    const { clock, name, random } = this.#host;
    // The contact node never uses the long time limit, because all other nodes may be waiting for it to restart.
    const withinUs = name !== CONTACT && random.chance(500_000) ? PATIENT_US : random.pick([0, 30_000, 500_000]);
    const endUs = clock.monotonicUs() + withinUs;
    this.#report("turnover.called", call);
    const isConfirmed = await perform(withinUs);
    const hasPeer = this.#membership.gm.records().some((record) => record.node !== name && !hasLeft(record));
    const isPremature = clock.monotonicUs() < endUs && hasPeer && (call === "leave" || !this.#hasLeft);
    this.#report("turnover.returned", { call, isConfirmed, isPremature });
  }

  #listed(members: readonly Member[]): Listed[] {
    return members.map(({ name, status, tags }) => {
      const epoch = this.#membership.gm.record(name)?.epoch ?? 0;
      return { name, status, epoch, tags: JSON.stringify(tags), place: Number(tags["place"] ?? 0) };
    });
  }

  #backends(): ReturnType<TurnoverRecords["turnover.started"]["backends"]> {
    if (this.#directory === null) return null;
    const { kv } = this.#membership;
    const entries = kv.keys(VIP_PREFIX).flatMap((key) => backendsIn(kv.read(key).value).map(parseBackend));
    const offered = this.#directory.backendsOf("web").filter(({ isReachable }) => isReachable);
    return {
      own: `${this.#host.name} ${this.#host.boot.incarnation}`,
      offered: offered.map(({ node, port }) => `${node} ${port}`),
      stored: entries.map(({ agent, port }) => `${decodeURIComponent(agent)} ${port}`),
    };
  }

  #report<Kind extends keyof TurnoverRecords>(kind: Kind, record: TurnoverRecords[Kind]): void {
    this.#host.observe(kind, () => record);
  }
}

const UNKNOWN = { name: "unknown:1", status: null };
