/**
 * An operator that manages the cluster only through etcd's API. It replaces members that have stopped responding, and
 * during the chaos phase also healthy ones: it adds a member on a free host, has it promoted, and only then removes a
 * voter. It sometimes waits between these steps, and is idle from the end of the chaos phase until the clients resume.
 */
import { MemberLists } from "../../checkers/etcd/member-lists.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Host } from "../../sim/host.ts";
import { EtcdClient, type Outcome } from "../../systems/etcd/client.ts";
import type { RequestOf, ResponseOf } from "../../systems/etcd/handler.ts";
import type { Id, Message } from "../../systems/etcd/messages.ts";
import { clientOptions, type EtcdHost, membersOf, peerUrlOf } from "./options-of.ts";
import type { EtcdContext } from "./settings.ts";

/** The number of voters while no replacement is in progress. */
export const VOTERS = 3;
/**
 * Additional ports on which each host of an open cluster accepts peer connections, so that a member's URL can change.
 */
export const OTHER_PEER_PORTS: readonly number[] = [7100, 7101];
const CLOSED_PORT = 7199;
const MOVES_PER_MILLION = 250_000;
const PAUSE_US_MAX = 150_000;
const PROBE = { attemptTimeoutUs: 150_000, requestTimeoutUs: 150_000, backoffUsMax: 100_000 };
/** A member that has not responded for this long counts as lost. The time allows for a new member to boot. */
const SILENCE_US_MAX = 1_500_000;
/**
 * Number of additions after which the operator stops replacing healthy members. The TLA+ specification of a run
 * supports only a few members.
 */
const REPLACEMENTS_MAX = 5;
const MISTAKES_PER_MILLION = 100_000;
const LINGERS_PER_MILLION = 150_000;
const LINGER_US_MAX = 1_200_000;

type Member = Message<"Member">;

export class ClusterOperator {
  readonly #host: Host;
  readonly #hosts: readonly EtcdHost[];
  readonly #chaosUs: number;
  readonly #client: EtcdClient;
  readonly #probe: EtcdClient;
  /** The time at which each member last responded, or was first listed. */
  readonly #respondedUs: Map<Id, number> = new Map();
  /**
   * The member whose removal has an unknown outcome, or null. The removal may still take effect, so no other member is
   * removed until this one is gone.
   */
  #leaving: Id | null = null;
  #additions = 0;
  /** The learners that were requested as voters. The cluster promotes them automatically. */
  readonly #leftToGroup: Set<Id> = new Set();
  /** The time from which the operator stays idle. Null once the clients have resumed after healing. */
  #quietFromUs: number | null;
  readonly #lists = new MemberLists();

  readonly #movesMembers: boolean;
  /** For each member whose URLs the operator updated, the lists of peer URLs that it may now have. */
  readonly #urls: Map<Id, Set<string>> = new Map();

  constructor(host: Host, context: EtcdContext, movesMembers: boolean) {
    this.#movesMembers = movesMembers;
    const options = clientOptions(context);
    this.#host = host;
    this.#hosts = membersOf(context);
    this.#chaosUs = context.settings.chaosUs;
    this.#quietFromUs = chaosEndUs(context.settings);
    this.#client = new EtcdClient(host, options);
    this.#probe = new EtcdClient(host, { ...options, settings: PROBE });
  }

  /** Called when the client on the operator's host begins an operation. Ends the operator's idle period. */
  notice(): void {
    if (this.#isQuiet()) this.#quietFromUs = null;
  }

  #isQuiet(): boolean {
    return this.#quietFromUs !== null && this.#host.clock.monotonicUs() >= this.#quietFromUs;
  }

  /** Runs the operator's loop forever. */
  async run(): Promise<void> {
    for (;;) {
      await this.#host.timers.sleep(this.#host.random.between(1, PAUSE_US_MAX));
      if (this.#isQuiet()) continue;
      const listed = await this.#client.call("cluster/member/list", {});
      if (listed.kind === "answered") await this.#takeTurn(listed.response.members);
    }
  }

  async #takeTurn(members: readonly Member[]): Promise<void> {
    const { random, clock } = this.#host;
    this.#check(members);
    const lost = await this.#findLost(members);
    const learner = members.find(({ isLearner }) => isLearner);
    const isChurning = clock.monotonicUs() < this.#chaosUs && this.#additions < REPLACEMENTS_MAX;
    if (!members.some(({ ID }) => ID === this.#leaving)) this.#leaving = null;
    for (const id of this.#leftToGroup) if (id !== learner?.ID) this.#leftToGroup.delete(id);
    if (this.#isQuiet()) return;
    if (this.#movesMembers && clock.monotonicUs() < this.#chaosUs && random.chance(MOVES_PER_MILLION))
      await this.#move(random.pick(members), members);
    else if (isChurning && members.length > VOTERS && random.chance(LINGERS_PER_MILLION))
      await this.#host.timers.sleep(random.between(PAUSE_US_MAX, LINGER_US_MAX));
    else if (learner !== undefined) {
      // Sometimes attempt an addition that the cluster must refuse, because the host has a member or a learner already
      // exists.
      if (isChurning && random.chance(MISTAKES_PER_MILLION)) await this.#add(random.pick(this.#hosts));
      else if (lost.includes(learner)) await this.#remove(learner.ID);
      else if (!this.#leftToGroup.has(learner.ID)) await this.#change("cluster/member/promote", { ID: learner.ID });
    } else if (members.length > VOTERS) await this.#remove((lost[0] ?? random.pick(members)).ID);
    else if (lost.length > 0 || isChurning) {
      const free = this.#hosts.filter((host) => !members.some((member) => this.#hostOf(member) === host));
      await this.#add(free[this.#additions++ % free.length]!); // there are more hosts than VOTERS
    }
  }

  async #findLost(members: readonly Member[]): Promise<readonly Member[]> {
    const lost: Member[] = [];
    for (const id of this.#respondedUs.keys()) if (!members.some(({ ID }) => ID === id)) this.#respondedUs.delete(id);
    for (const member of members) {
      const status = await this.#probe.call("maintenance/status", {}, this.#hostOf(member).id - 1);
      const nowUs = this.#host.clock.monotonicUs();
      const respondedUs = this.#respondedUs.get(member.ID);
      const isUp = status.kind === "answered" && status.response.header?.member_id === member.ID;
      if (isUp || respondedUs === undefined) this.#respondedUs.set(member.ID, nowUs);
      else if (nowUs - respondedUs > SILENCE_US_MAX) lost.push(member);
    }
    return lost;
  }

  async #add(host: EtcdHost): Promise<void> {
    const isLearner = this.#host.random.chance(500_000);
    const outcome = await this.#change("cluster/member/add", { peerURLs: [peerUrlOf(host)], isLearner });
    if (outcome.kind === "answered" && !isLearner) this.#leftToGroup.add(outcome.response.member?.ID ?? "");
  }

  /**
   * Changes a member's peer URLs. The new list sometimes begins with a closed port, and is sometimes another member's
   * list, which the cluster must refuse.
   */
  async #move(member: Member, members: readonly Member[]): Promise<void> {
    const { random } = this.#host;
    const { ID } = member;
    const other = random.pick(members);
    const isMistake = other !== member && random.chance(MISTAKES_PER_MILLION) && !this.#isUncertain(other);
    const ports = [...(random.chance(300_000) ? [CLOSED_PORT] : []), random.pick(OTHER_PEER_PORTS)];
    const peerURLs = isMistake ? other.peerURLs : ports.map((port) => `http://${this.#hostOf(member).host}:${port}`);
    const possible = this.#urls.get(ID) ?? new Set([member.peerURLs.join()]);
    const outcome = await this.#client.call("cluster/member/update", { ID, peerURLs });
    if (outcome.kind === "refused") return;
    if (outcome.kind === "answered" && !this.#isUncertain(member)) possible.clear();
    this.#urls.set(ID, possible.add(peerURLs.join()));
    if (outcome.kind !== "answered") return;
    this.#host.mark("etcd.operator.cluster/member/update");
    this.#check(outcome.response.members);
  }

  /** True if the member's URLs are uncertain, because an update without a response may still take effect. */
  #isUncertain({ ID }: Member): boolean {
    return (this.#urls.get(ID)?.size ?? 0) > 1;
  }

  async #remove(wanted: Id): Promise<void> {
    const ID = this.#leaving ?? wanted;
    this.#lists.removing(ID);
    if ((await this.#change("cluster/member/remove", { ID })).kind === "unknown") this.#leaving = ID;
  }

  async #change<M extends `cluster/member/${"add" | "promote" | "remove"}`>(
    method: M,
    request: RequestOf<M>,
  ): Promise<Outcome<ResponseOf<M>>> {
    const outcome = await this.#client.call(method, request);
    if (outcome.kind === "answered") {
      this.#host.mark(`etcd.operator.${method}`);
      this.#check((outcome.response as Message<"MemberListResponse">).members);
    }
    return outcome;
  }

  #check(members: readonly Member[]): void {
    const urls = members.flatMap(({ peerURLs }) => peerURLs);
    const stray = members.find(({ ID, peerURLs }) => this.#urls.get(ID)?.has(peerURLs.join()) === false);
    const objection =
      this.#lists.check(members) ??
      (stray === undefined ? null : `member ${stray.ID} has the URLs ${stray.peerURLs}, which are not its latest`) ??
      (new Set(urls).size < urls.length ? "two members have the same URL" : null);
    this.#host.always(objection === null, "etcd.members", () => ({ objection }));
  }

  #hostOf({ peerURLs }: Member): EtcdHost {
    // A host is always found, because the operator uses only URLs of these hosts.
    return this.#hosts.find((host) => peerURLs[0]?.startsWith(`http://${host.host}:`))!;
  }
}
