/**
 * A node's publisher keeps the node's entries in the replicated map equal to those that its tasks request.
 *
 * It polls the tasks, compares them with the entries that name this node as their agent, and writes the difference as
 * additions to and removals from sets. It never touches another node's entries. If a poll fails, it keeps its entries,
 * because the tasks may still be running. Entries from an earlier boot are compared like any others, so a node that
 * lost its disk removes the backends that it no longer serves.
 */
import type { Host } from "../../sim/host.ts";
import { compareText } from "../kit/text.ts";
import { isClosed } from "../membership/kv/kv.ts";
import { writeOwned } from "../membership/kv/owner.ts";
import type { KvResult, KvUpdate, MembershipKv } from "../membership/membership.ts";
import { diffSorted } from "./diff.ts";
import { backendsIn, BACKENDS_FIELD, keyOfVip, VIP_PREFIX, vipOfKey } from "./entries.ts";
import type { PublishRecord } from "../../checkers/balancer/record.ts";
import type { BalancerOptions } from "./options.ts";
import { entriesOf, entryText, splitEntry, type TaskSource } from "./tasks.ts";

export class Publisher {
  readonly #host: Host;
  readonly #kv: MembershipKv;
  readonly #tasks: TaskSource;
  readonly #options: BalancerOptions;
  readonly #owner: string | undefined;
  #failures = 0;
  /** The number of publishing rounds (a poll and its writes) in progress. */
  #rounds = 0;
  /** The keys of the replicated map that this publisher has written since the node booted. */
  readonly writtenKeys: Set<string> = new Set();

  /**
   * `owner` is this node's name. If it is given, each write replaces all entries that the node has under a key, instead
   * of only adding and removing the changed ones (membership/kv/owner.ts).
   */
  constructor(host: Host, kv: MembershipKv, tasks: TaskSource, options: BalancerOptions, owner?: string) {
    this.#owner = owner;
    this.#host = host;
    this.#kv = kv;
    this.#tasks = tasks;
    this.#options = options;
  }

  /** Polls the node's tasks and publishes their entries, until the membership stops. */
  async run(): Promise<void> {
    while (!isClosed(this.#kv)) {
      this.#rounds += 1;
      this.#failures = (await this.#publish()) ? 0 : this.#failures + 1;
      this.#rounds -= 1;
      await this.#host.timers.sleep(this.#pauseUs());
    }
  }

  /**
   * Call once all of the node's tasks have ended. Returns true if its entries are gone and no round is in progress,
   * since a round that began earlier could still add one. If entries remain, it starts a round without waiting for the
   * next poll.
   */
  clear(): boolean {
    if (this.#rounds > 0) return false;
    if (this.#ownEntries().length === 0) return true;
    this.#rounds += 1;
    this.#host.spawn("balancer.clear", async () => {
      await this.#publish();
      this.#rounds -= 1;
    });
    return false;
  }

  /**
   * Polls the tasks once and writes the difference to the map. Returns false if the poll failed or a write was refused.
   */
  async #publish(): Promise<boolean> {
    let wanted: readonly string[];
    try {
      wanted = entriesOf(this.#host.name, await this.#tasks.poll(), () => this.#host.mark("balancer.bad-label"));
    } catch (error) {
      if (this.#failures === 0)
        this.#host.log(`The backends of this node could not be listed: ${String(error)}`, undefined, "warn");
      this.#host.mark("balancer.poll-failed");
      return false;
    }
    const { added, removed } = diffSorted(this.#ownEntries(), wanted);
    if (added.length === 0 && removed.length === 0) return true;
    this.#host.observe(
      "balancer.publish",
      (): PublishRecord => ({ host: this.#host.name, incarnation: this.#host.boot.incarnation, added, removed }),
    );
    let isWritten = true;
    const changed = new Set([...added, ...removed].map((entry) => splitEntry(entry)[0]));
    const written = this.#owner === undefined ? added : wanted.filter((entry) => changed.has(splitEntry(entry)[0]));
    for (const [vip, updates] of updatesByVip(written, removed)) {
      if (isClosed(this.#kv)) return false;
      this.writtenKeys.add(keyOfVip(vip));
      const result = await this.#write(keyOfVip(vip), updates);
      if (result.kind !== "error") continue;
      if (this.#failures === 0)
        this.#host.log(`The backends of ${vip} could not be published: ${result.error}`, undefined, "warn");
      isWritten = false;
    }
    return isWritten;
  }

  #write(key: string, updates: readonly KvUpdate[]): Promise<KvResult> {
    const owner = this.#owner;
    return owner === undefined ? this.#kv.requestOp(key, null, updates) : writeOwned(this.#kv, key, owner, updates);
  }

  /** Returns the map entries that name this node as their agent, sorted. */
  #ownEntries(): readonly string[] {
    const own: string[] = [];
    const prefix = `${this.#host.name}/`;
    for (const key of this.#kv.keys(VIP_PREFIX)) {
      for (const backend of backendsIn(this.#kv.read(key).value)) {
        if (backend.startsWith(prefix)) own.push(entryText(vipOfKey(key), backend));
      }
    }
    return own.sort(compareText);
  }

  #pauseUs(): number {
    const { pollUs, pollBackoffUsMax } = this.#options;
    if (this.#failures === 0) return pollUs;
    let pauseUs = pollUs;
    for (let i = 0; i < this.#failures && pauseUs < pollBackoffUsMax; i += 1) pauseUs *= 2;
    const boundUs = Math.min(pauseUs, pollBackoffUsMax);
    return this.#host.random.between(Math.ceil(boundUs / 2), boundUs);
  }
}

/**
 * Groups the changes into one write per virtual IP. Additions precede removals, so a backend whose weight changes is
 * never missing in between.
 */
function updatesByVip(added: readonly string[], removed: readonly string[]): ReadonlyMap<string, readonly KvUpdate[]> {
  const updates = new Map<string, KvUpdate[]>();
  for (const [kind, entries] of [
    ["add", added],
    ["remove", removed],
  ] as const) {
    const members = new Map<string, string[]>();
    for (const entry of entries) {
      const [vip, backend] = splitEntry(entry);
      members.set(vip, [...(members.get(vip) ?? []), backend]);
    }
    for (const [vip, backends] of members) {
      updates.set(vip, [...(updates.get(vip) ?? []), { kind, field: BACKENDS_FIELD, members: backends }]);
    }
  }
  return updates;
}
