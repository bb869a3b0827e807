/**
 * Checks the tags and backends that nodes publish, as the other nodes see them. The tags listed for a member must come
 * from its current boot, and never revert to older ones. Each node's replica of the key-value map must hold only
 * registered backends, and may lose only those that were removed.
 */
import type { HostRecords, Listeners, Monitor, Violation } from "../monitor.ts";
import { compareText } from "../values.ts";
import { type Call, type Instance, mismatch, type Tags, type TurnoverRecords } from "./turnover-record.ts";

type Boot = {
  readonly instance: Instance;
  /** All tags that this boot has set, in order. */
  readonly tags: Tags[];
  /**
   * For each member that this node lists: the epoch of its membership record, and the index of its listed tags in the
   * sequence of tags that it has set. The index is -1 until any tags have arrived.
   */
  readonly listed: Map<string, { readonly epoch: number; position: number }>;
  registered: readonly string[];
  /** The backends in the node's replica of the key-value map, when the monitor last polled the node. */
  stored: readonly string[];
  /** The time of the first call of `withdraw`, or null. */
  withdrawnUs: number | null;
};

/**
 * The time without writes after which the replicas of the key-value map count as settled. It exceeds the longest
 * polling interval (`pollUs`) of a service directory in any run.
 */
const QUIET_US = 600_000;

export class PublishedMonitor implements Monitor<TurnoverRecords> {
  readonly name = "membership-published";
  readonly listens: Listeners<TurnoverRecords & HostRecords> = {
    "turnover.started": ({ instance, tags }, { host, incarnation }) => {
      const boot = { instance, tags: [tags], listed: new Map(), registered: [], stored: [], withdrawnUs: null };
      this.#boots.set(host, boot);
      this.#tags.set(`${host} ${incarnation}`, boot.tags);
    },
    "membership.record": ({ host: name, about, epoch, removed }, { host, incarnation }) => {
      const key = `${name} ${epoch}`;
      if (about === name) this.#owners.set(key, (this.#owners.get(key) ?? new Set()).add(`${host} ${incarnation}`));
      const listed = this.#boots.get(host)?.listed;
      if (removed || listed?.get(about)?.epoch !== epoch) listed?.set(about, { epoch, position: -1 });
    },
    "turnover.registered": (backends, { host }) => this.#register(this.#boots.get(host)!, backends),
    "turnover.called": (call, { host, timeUs }) => this.#onCall(this.#boots.get(host)!, call, timeUs),
    "turnover.returned": ({ call, result }, { host }) => {
      if (call.name === "withdraw" && result === true) this.#checkWithdrawal(host);
    },
    "turnover.polled": (_, { host }) => this.#onPoll(host),
    "membership.kv-taken": (_, { timeUs }) => {
      this.#lastWriteUs = timeUs;
    },
    "host.down": (host, { timeUs }) => {
      this.#boots.delete(host);
      this.#lastDownUs = timeUs;
    },
  };
  readonly violations: Violation[] = [];
  readonly #boots: Map<string, Boot> = new Map();
  /** The tags that each boot has set, keyed by `machine incarnation`. */
  readonly #tags: Map<string, readonly Tags[]> = new Map();
  /**
   * The boots that have used each epoch of a node's membership record, keyed by `name epoch`. Several boots can use the
   * same epoch if the node has lost its disk.
   */
  readonly #owners: Map<string, Set<string>> = new Map();
  /** Every backend that was ever registered, with the first boot that did so. */
  readonly #known: Map<string, { readonly boot: Boot; wasRemoved: boolean }> = new Map();
  /**
   * The names of the nodes that have ever left the cluster or been passed to `forget`. Any node may remove their
   * backends.
   */
  readonly #gone: Set<unknown> = new Set();
  #lastDownUs = -1;
  #lastWriteUs = -QUIET_US;

  /**
   * Returns why the replicas of the key-value map have not converged yet, or null if they have. Writes must have
   * stopped, and each replica must hold exactly the registered backends, ignoring those of failed or unlisted members.
   */
  pending(timeUs: number): Violation | null {
    if (timeUs - this.#lastWriteUs < QUIET_US) return { message: "the directories keep writing to the map" };
    const boots = [...this.#boots.values()];
    const expected = sorted(boots.flatMap(({ registered }) => registered));
    const faults = boots.map(({ instance }) => {
      const names = instance.members().flatMap(({ name, status }) => (status === "failed" ? [] : name));
      const actual = instance.stored().filter((backend) => names.includes(nodeOf(backend)));
      return mismatch(`the map of ${instance.name}`, sorted(actual), expected);
    });
    return faults.find((fault) => fault !== null) ?? null;
  }

  #register(boot: Boot, backends: readonly string[]): void {
    if (boot.withdrawnUs === null) boot.registered = backends;
    for (const it of boot.registered) if (!this.#known.has(it)) this.#known.set(it, { boot, wasRemoved: false });
    for (const [backend, known] of this.#known)
      known.wasRemoved ||= nodeOf(backend) === boot.instance.name && !boot.registered.includes(backend);
  }

  #onCall(boot: Boot, { name, argument, isRefused }: Call, timeUs: number): void {
    if (isRefused) return;
    if (name === "setTags") boot.tags.push(argument as Tags);
    if (name === "leave") this.#gone.add(boot.instance.name);
    if (name === "forget" && !boot.instance.members().some((it) => it.name === argument && it.status === "alive"))
      this.#gone.add(argument);
    if (name !== "withdraw") return;
    this.#register(boot, []);
    boot.withdrawnUs ??= timeUs;
  }

  /**
   * Checks a `withdraw` call that returned true. The backends that the node's current boot was the first to register
   * must be gone from its own key-value map, and from the map of at least one other node.
   */
  #checkWithdrawal(host: string): void {
    const boot = this.#boots.get(host)!;
    const remaining = ({ instance }: Boot): Violation | null => {
      const backends = instance.stored().filter((backend) => this.#known.get(backend)?.boot === boot);
      return mismatch(`what ${instance.name} still has of the withdrawn backends`, backends, []);
    };
    // Skip the other nodes if one has gone down since the call, because it may be the node that confirmed the call.
    const peers = this.#lastDownUs >= boot.withdrawnUs! ? [] : [...this.#boots.values()].filter((it) => it !== boot);
    const faults = peers.map(remaining);
    this.#report(host, "withdrawal-is-known", remaining(boot) ?? (faults.includes(null) ? null : faults[0]));
  }

  #onPoll(host: string): void {
    const boot = this.#boots.get(host)!;
    const { name, members, stored } = boot.instance;
    const lasting = boot.stored.filter((it) => !this.#gone.has(nodeOf(it)) && !this.#known.get(it)?.wasRemoved);
    boot.stored = sorted(stored());
    const expected = sorted([...boot.stored.filter((it) => this.#known.has(it)), ...lasting]);
    this.#report(host, "backends-are-registered", mismatch(`the map of ${name}`, boot.stored, expected));
    // After a node calls `leave`, its member list is frozen, so skip the check of its tags.
    if (members().some((it) => it.name === name && it.status === "left")) return;
    for (const { name: member, tags } of members()) {
      const allowed = this.#allowedTags(boot, member, tags);
      this.#report(host, "tags-advance", mismatch(`the tags of ${member} at ${name}`, tags, allowed));
    }
  }

  /** Returns `tags` if a node may list them for a member, and otherwise the member's newest tags. */
  #allowedTags({ listed }: Boot, member: string, tags: Tags): Tags {
    const known = listed.get(member);
    if (known === undefined || (known.position < 0 && Object.keys(tags).length === 0)) return tags;
    const owners = [...this.#owners.get(`${member} ${known.epoch}`)!];
    // A booting node publishes its initial tags before it reports them to this monitor, so accept any tags until then.
    if (owners.some((owner) => !this.#tags.has(owner))) return tags;
    const all = owners.flatMap((owner) => this.#tags.get(owner)!);
    const from = owners.length > 1 ? 0 : known.position;
    known.position = all.findIndex((it, i) => i >= from && textOf(it) === textOf(tags));
    return known.position >= 0 ? tags : all.at(-1)!;
  }

  #report(host: string, property: string, found: Violation | null | undefined): void {
    if (found && this.violations.length === 0) this.violations.push({ ...found, property, host });
  }
}

function textOf(tags: Tags): string {
  return JSON.stringify(tags, Object.keys(tags).sort(compareText));
}

function nodeOf(backend: string): string {
  return backend.slice(0, backend.indexOf(" "));
}

function sorted(backends: readonly string[]): string[] {
  return [...new Set(backends)].sort(compareText);
}
