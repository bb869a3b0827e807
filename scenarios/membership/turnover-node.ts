/**
 * The node program of the turnover scenario, in which nodes leave and are replaced. It calls the membership and
 * directory APIs on a client's request, immediately at startup, and from inside their callbacks. It compares the
 * results with turnover-model.ts, and reports each call to the monitors.
 */
import { byName, type Call, mismatch, type TurnoverRecords } from "../../checkers/membership/turnover-record.ts";
import type { DatagramSocket, Host } from "../../sim/host.ts";
import { type Directory, type Registration, startDirectory } from "../../systems/balancer/directory.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { onSinglePort } from "../../systems/kit/single-port.ts";
import type { Member, Membership, Tags } from "../../systems/membership/membership.ts";
import { startMembership } from "../../systems/membership/node.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { tapped } from "./tap.ts";
import { drawBackends, drawInvalidBackend, drawInvalidTags, drawTags } from "./turnover-arguments.ts";
import { checkDirectory, checkMembers, expectEqual, statusOf, storedBackends } from "./turnover-model.ts";

export type Request = { readonly type: string; readonly id: number };

export const CLIENT_PORT = 7080;
const PEER_PORT = 7100;
export const CONTACT: string = `n1:${PEER_PORT}`;
/**
 * A time limit for `leave` and `withdraw` that outlasts all faults and the recovery from them, so that the call must be
 * confirmed.
 */
const PATIENT_US = 600_000_000;
/**
 * Maximum number of times that the workload makes a node leave and exit, because more exits would be reported as a
 * crash loop. The `stop` fault can make a node leave more often.
 */
export const LEAVES_MAX = 2;
/** The machine that sometimes leaves the cluster immediately at startup. Clients never ask it to leave. */
export const EARLY_LEAVER = "n2";
const DEFAULT_LIMIT_US = 5_000_000;
/**
 * The interval at which a node compares its state with the model. Delays are counted in these polls instead of in time,
 * so that a pause of the host does not count as a delay.
 */
const POLL_US = 100_000;
/** The number of polls by which a notification, or the result of a call, may be late. */
const LAG_MAX = 3;
/** The actions that a node may perform without a client's request, immediately at startup or just before it leaves. */
const OWN_ACTIONS = ["tag", "forget", "listen", "register", "withdraw"];

export async function startNode(real: Host, options: MembershipOptions, hasDirectory: boolean): Promise<void> {
  // Half of the boots use a new port, and therefore a new node name. The old name stays dead, as in a rolling
  // deployment.
  const isReplaced = real.name !== "n1" && real.random.chance(500_000);
  const port = PEER_PORT + (isReplaced ? real.boot.incarnation : 0);
  const named = onSinglePort(real, { port, name: `${real.name}:${port}`, cluster: "turnover" });
  const host = tapped(named, new Map([[options.gm.port, "gm"]]));
  const tags = host.random.chance(600_000) ? drawTags(host.random) : {};
  new Operator(host, await startMembership(host, { ...options, tags }), tags).start(real, hasDirectory);
}

/**
 * A subscription to `onMembers`. `members` is the last list that it received, and `lag` counts the consecutive polls at
 * which that list was out of date.
 */
type Subscription = { cancel: (() => void) | null; members: readonly Member[]; lag: number };

class Operator {
  readonly #host: Host;
  readonly #membership: Membership;
  #directory: Directory | null = null;
  #backends: readonly Registration[] = [];
  #tags: Tags;
  /** The member list with which this node left, or null before it leaves. */
  #frozen: readonly Member[] | null = null;
  readonly #subscriptions: Subscription[] = [];
  readonly #forgotten: Set<string> = new Set();
  #polls = 0;
  #hasWithdrawn = false;

  constructor(host: Host, membership: Membership, tags: Tags) {
    this.#host = host;
    this.#membership = membership;
    this.#tags = tags;
  }

  /**
   * Starts reporting to the monitor and serving clients. Clients connect to the `real` host, whose name is the same in
   * every boot.
   */
  start(real: Host, hasDirectory: boolean): void {
    const host = this.#host;
    const membership = this.#membership;
    const { name, random, boot } = host;
    const stored = (): string[] => storedBackends(membership).map((it) => backendText(it.node, it));
    this.#report("turnover.started", { instance: { name, members: membership.members, stored }, tags: this.#tags });
    if (hasDirectory) {
      // A node usually restarts with the backends that it had, so that it has nothing to publish.
      const earlier = storedBackends(membership).filter(({ node }) => node === name);
      this.#register(earlier.length > 0 && random.chance(700_000) ? earlier : drawBackends(host));
      const pollUs = random.pick([30_000, 100_000, 500_000]);
      this.#directory = startDirectory(host, { membership, own: () => this.#own(), pollUs });
    }
    if (random.chance(800_000)) this.#listen();
    while (random.chance(250_000)) this.#perform(random.pick(OWN_ACTIONS));
    if (real.name === EARLY_LEAVER && boot.incarnation <= LEAVES_MAX && random.chance(400_000)) this.#perform("leave");
    this.#poll();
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

  #poll(): void {
    const host = this.#host;
    this.#polls += 1;
    this.#report("turnover.polled", null);
    checkMembers(host, this.#membership, this.#tags, this.#frozen);
    if (this.#directory !== null) checkDirectory(host, this.#membership, this.#directory, this.#forgotten);
    const members = byName(this.#membership.members());
    for (const [id, it] of this.#subscriptions.entries()) {
      it.lag = it.cancel !== null && mismatch("", byName(it.members), members) ? it.lag + 1 : 0;
      if (it.lag > LAG_MAX)
        expectEqual(host, "members-notified", `the list of listener ${id}`, byName(it.members), members);
    }
    host.timers.after(POLL_US, () => this.#poll(), { sync: true });
  }

  #perform(type: string): void {
    const host = this.#host;
    if (type === "leave") host.spawn(type, () => this.#leave());
    else if (type === "withdraw") host.spawn(type, () => this.#withdraw());
    else if (type === "tag") this.#tag();
    else if (type === "forget") this.#forget();
    else if (type === "listen") this.#listen();
    else if (type === "register" && this.#directory !== null) this.#register(drawBackends(host));
  }

  #tag(): void {
    const { random } = this.#host;
    const isInvalid = random.chance(150_000);
    const argument = isInvalid ? drawInvalidTags(random) : drawTags(random);
    const isRefused = isInvalid || this.#frozen !== null;
    if (!isRefused) this.#tags = argument;
    const passed = { ...argument };
    this.#call({ name: "setTags", argument, isRefused }, () => this.#membership.setTags(passed));
    // Change the object afterwards, which must not affect the node's tags.
    passed["version"] = "changed after the call";
  }

  /**
   * Calls `forget` and checks its effect. The argument is usually a member that is not alive, or an expired one that
   * still has backends. It can also be a live member, this node itself, or an unknown name.
   */
  #forget(): void {
    const host = this.#host;
    const membership = this.#membership;
    const listed = membership.members().map(({ name }) => name);
    const all = [...listed, ...storedBackends(membership).map(({ node }) => node), "unknown:1"];
    const dead = all.filter((name) => statusOf(membership, name) !== "alive" && name !== "unknown:1");
    const name = host.random.pick(dead.length > 0 && host.random.chance(700_000) ? dead : all);
    const before = statusOf(membership, name);
    const isRefused = name === host.name || this.#frozen !== null;
    const result = this.#call({ name: "forget", argument: name, isRefused }, () => membership.forget(name));
    if (isRefused) return;
    // A new neighbour is reachable, and so keeps its backends, even before its record has arrived.
    const isAlive = before !== "left" && membership.routes.reachable(name);
    if (!isAlive) this.#forgotten.add(name);
    const isGone = before === "failed" || before === "left";
    const isOffered = (service: string): boolean => this.#directory!.backendsOf(service).some((it) => it.node === name);
    const backends = isAlive ? [] : (this.#directory?.services().filter(isOffered) ?? []);
    const expected = { result: isGone, status: isGone ? "left" : before, backends: [] };
    expectEqual(host, "forget-takes-effect", name, { result, status: statusOf(membership, name), backends }, expected);
  }

  /**
   * Adds an `onMembers` listener, which sometimes calls the membership API and sometimes throws or rejects. An earlier
   * subscription may be cancelled first.
   */
  #listen(): void {
    const host = this.#host;
    const listener = this.#subscriptions.length;
    const id = host.random.below(listener + 1);
    const ended = this.#subscriptions[id];
    if (ended?.cancel) this.#call({ name: "unsubscribe", argument: id }, ended.cancel);
    if (ended !== undefined) ended.cancel = null;
    const subscription: Subscription = { cancel: null, members: [], lag: 0 };
    this.#subscriptions.push(subscription);
    this.#call({ name: "onMembers", argument: listener }, () => {
      subscription.cancel = this.#membership.onMembers((members) => {
        this.#report("turnover.notified", { listener, members });
        host.always(subscription.cancel !== null, "members-notified", () => `listener ${listener} is not subscribed`);
        Object.assign(subscription, { members, lag: 0 });
        if (host.random.chance(50_000)) this.#perform(host.random.pick(["tag", "forget", "listen"]));
        if (host.random.chance(100_000)) throw new Error("This listener throws on purpose.");
        return host.random.chance(100_000) ? Promise.reject(new Error("This listener rejects on purpose.")) : null;
      });
    });
  }

  #register(valid: readonly Registration[]): void {
    const host = this.#host;
    this.#report(
      "turnover.registered",
      valid.map((backend) => backendText(host.name, backend)),
    );
    this.#backends = host.random.chance(300_000) ? [drawInvalidBackend(host.random), ...valid] : valid;
  }

  /**
   * The callback through which the service directory polls this node's backends. It sometimes calls `withdraw`, and
   * sometimes throws.
   */
  #own(): readonly Registration[] {
    const host = this.#host;
    host.always(!this.#hasWithdrawn, "withdraw-ends-polls", () => "the directory calls own after withdraw");
    if (host.random.chance(1_000)) this.#perform("withdraw");
    if (host.random.chance(20_000)) throw new Error("This callback throws on purpose.");
    return this.#backends;
  }

  async #withdraw(): Promise<void> {
    if (this.#directory !== null) await this.#confirm("withdraw", this.#directory.withdraw);
  }

  /**
   * Leaves the cluster and exits, after which the supervisor restarts the node. It sometimes lingers first, so that
   * further requests reach a node that has left.
   */
  async #leave(): Promise<void> {
    const { random, timers } = this.#host;
    if (random.chance(400_000)) await this.#withdraw();
    else if (random.chance(500_000)) this.#perform(random.pick(OWN_ACTIONS));
    this.#host.mark("turnover.leaving");
    do await this.#confirm("leave", this.#membership.leave);
    while (random.chance(200_000));
    if (random.chance(500_000)) await timers.sleep(random.between(1, 800_000));
    this.#host.exit("left the cluster");
  }

  /** Calls `leave` or `withdraw`, sometimes after a call with an invalid time limit, which must change nothing. */
  async #confirm(name: "leave" | "withdraw", perform: (withinUs?: number) => Promise<boolean>): Promise<void> {
    const host = this.#host;
    const { clock, random } = host;
    const { members, gm } = this.#membership;
    // The contact node never uses the long time limit, because all other nodes may be waiting for it to restart.
    const isPatient = host.name !== CONTACT && random.chance(400_000);
    const withinUs = isPatient ? PATIENT_US : random.pick([0, 30_000, 500_000, undefined]);
    for (const argument of random.chance(150_000) ? [random.pick([-1, 0.5]), withinUs] : [withinUs]) {
      const call = { name, argument, isRefused: argument !== withinUs };
      const [startUs, polls, limitUs] = [clock.monotonicUs(), this.#polls, withinUs ?? DEFAULT_LIMIT_US];
      this.#hasWithdrawn ||= name === "withdraw" && !call.isRefused;
      if (name === "leave" && !call.isRefused)
        this.#frozen ??= members().map((it) => (it.name === host.name ? { ...it, status: "left" } : it));
      this.#report("turnover.called", call);
      const result = this.#returned(call, await perform(argument).catch((error: Error) => error.name));
      const hasPeer = gm
        .records()
        .some(({ node }) => node !== host.name && statusOf(this.#membership, node) !== "left");
      const tookUs = clock.monotonicUs() - startUs;
      const isEarly = result === false && tookUs < limitUs && hasPeer && (name === "leave" || this.#frozen === null);
      const isLate = (this.#polls - polls - LAG_MAX) * POLL_US > limitUs;
      host.always(
        !isEarly && !isLate,
        "calls-keep-time",
        () => `${name} took ${tookUs} us; its limit is ${limitUs} us`,
      );
    }
  }

  #call(call: Call, perform: () => unknown): unknown {
    this.#report("turnover.called", call);
    let result: unknown;
    try {
      result = perform();
    } catch (error) {
      result = (error as Error).name;
    }
    return this.#returned(call, result);
  }

  /**
   * Reports a call's result to the monitors, checks it, and returns it. The call must throw if and only if it has
   * `isRefused`. Until the node has left, the error must be a RangeError.
   */
  #returned(call: Call, result: unknown): unknown {
    this.#report("turnover.returned", { call, result });
    const error = typeof result === "string" ? result : null;
    const expected = !call.isRefused ? null : this.#frozen === null ? "RangeError" : (error ?? "Error");
    expectEqual(this.#host, "calls-validate", `the error of ${call.name}`, error, expected);
    checkMembers(this.#host, this.#membership, this.#tags, this.#frozen);
    return result;
  }

  #report<Kind extends keyof TurnoverRecords>(kind: Kind, record: TurnoverRecords[Kind]): void {
    this.#host.observe(kind, () => record);
  }
}

function backendText(node: string, { service, host, port, weight }: Registration): string {
  return `${node} ${service} ${host}:${port}*${weight}`;
}
