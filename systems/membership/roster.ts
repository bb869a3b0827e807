/**
 * The member list, and the calls that change it: leaving, forgetting and tags.
 *
 * A node has left if its record has the last clock of its epoch (gm/record.ts). No other record of that boot can replace
 * it, and the next boot does so with its higher epoch. Nodes of 0.9.0 spread such a record without knowing its meaning.
 */
import type { Host } from "../../sim/host.ts";
import { demand, demandLike, shown } from "../kit/demands.ts";
import type { Gm } from "./gm/gm.ts";
import { hasLeft } from "./gm/record.ts";
import type { TagTable } from "./gm/tags.ts";
import { checkLimit, CONFIRM_US, insist } from "./insist.ts";
import type { Member, Membership, Routes } from "./membership.ts";
import type { ClosableOverlay } from "./overlay/overlay.ts";

export type RosterParts = {
  readonly host: Host;
  readonly overlay: ClosableOverlay;
  readonly gm: Gm;
  readonly routes: Routes;
  readonly tags: TagTable;
  readonly contacts: readonly string[];
};

/** For the layers that store data of other nodes. `listener` gets each name that `forget` does not refuse. */
export type Forgetting = { onForget(listener: (name: string) => void): void };

type RosterCalls = Pick<Membership, "members" | "onMembers" | "setTags" | "leave" | "forget"> & Forgetting;

type Subscription = { readonly listener: (members: readonly Member[]) => unknown; last: readonly Member[] | null };

/** Changes are gathered for this long, because each notification lists all members. */
const NOTIFY_US = 10_000;
/** Each attempt of a leave asks the neighbours, and this many other nodes in turn. */
const OTHERS_MAX = 3;

/** The calls are plain functions, so that a program can destructure them like the layers. */
export function startRoster(parts: RosterParts): RosterCalls {
  const roster = new Roster(parts);
  return {
    members: () => roster.members(),
    onMembers: (listener) => roster.onMembers(listener),
    setTags: (tags) => roster.setTags(tags),
    leave: (withinUs = CONFIRM_US) => roster.leave(withinUs),
    forget: (name) => roster.forget(name),
    onForget: (listener) => roster.onForget(listener),
  };
}

class Roster implements RosterCalls {
  readonly #parts: RosterParts;
  readonly #subscriptions: Set<Subscription> = new Set();
  readonly #forgetListeners: ((name: string) => void)[] = [];
  #isNotifyTimed = false;
  /** The list at the time of the leave. Afterwards this node reaches no other, and would take them all for failed. */
  #lastMembers: readonly Member[] | null = null;
  /** The nodes that could confirm the leave, in the order in which they are asked. */
  #witnesses: Set<string> = new Set();

  constructor(parts: RosterParts) {
    this.#parts = parts;
    const { overlay, gm, tags, contacts } = parts;
    // A contact may restart with an empty disk and no contact of its own. Then only the others can find it.
    overlay.setGoneSource((peer) => hasLeft(gm.record(peer)) && !contacts.includes(peer));
    gm.onChange(({ after }) => {
      if (after !== null && hasLeft(after)) overlay.drop(after.node);
      this.#notifySoon();
    });
    tags.onChange = () => this.#notifySoon();
  }

  members(): readonly Member[] {
    const { gm, routes, tags } = this.#parts;
    if (this.#lastMembers !== null) return [...this.#lastMembers];
    return gm.records().map((record) => {
      const status = hasLeft(record) ? "left" : routes.reachable(record.node) ? "alive" : "failed";
      return { name: record.node, status, tags: tags.of(record.node) };
    });
  }

  onMembers(listener: Subscription["listener"]): () => void {
    demandLike("listener", listener, Function);
    const subscription = { listener, last: null };
    this.#subscriptions.add(subscription);
    this.#notifySoon();
    return () => void this.#subscriptions.delete(subscription);
  }

  setTags(tags: Member["tags"]): void {
    this.#refuseAfterLeave("setTags");
    this.#parts.tags.set(tags);
  }

  forget(name: string): boolean {
    const { gm, routes } = this.#parts;
    demandLike("name", name, "");
    demand(name !== gm.self, "name", "that of another node (to remove this one, call leave)", name);
    this.#refuseAfterLeave("forget");
    const record = gm.record(name);
    if (routes.reachable(name) && !hasLeft(record)) return false;
    if (record !== undefined) gm.forget(record);
    for (const listener of this.#forgetListeners) listener(name);
    return record !== undefined;
  }

  onForget(listener: (name: string) => void): void {
    this.#forgetListeners.push(listener);
  }

  async leave(withinUs: number): Promise<boolean> {
    const { host, overlay, gm } = this.#parts;
    checkLimit(withinUs);
    if (this.#lastMembers === null) this.#beginLeave();
    const farewell = gm.leave();
    const isConfirmed = await insist(host, withinUs, () => {
      if (farewell.isConfirmed) return true;
      const witnesses = this.#nextWitnesses();
      farewell.ask(witnesses);
      return witnesses.length === 0 ? false : null;
    });
    // The links end last. A node that saw them end before it had the record would take the leave for a crash.
    for (const peer of overlay.activeView()) overlay.drop(peer);
    return isConfirmed;
  }

  #beginLeave(): void {
    const { overlay, gm, routes, contacts } = this.#parts;
    const asLeft = (member: Member): Member => (member.name === gm.self ? { ...member, status: "left" } : member);
    this.#lastMembers = this.members().map(asLeft);
    this.#witnesses = new Set([overlay.activeView(), routes.reachableNodes(), contacts, overlay.passiveView()].flat());
    overlay.close();
    this.#notifySoon();
  }

  /** The nodes to ask next. It is empty if all known nodes have left. */
  #nextWitnesses(): string[] {
    const { overlay, gm, contacts } = this.#parts;
    for (const { node } of gm.records()) this.#witnesses.add(node);
    const others = [...this.#witnesses].filter((node) => node !== gm.self);
    if (others.every((node) => hasLeft(gm.record(node)))) return [];
    // A contact that has left is the likeliest to have restarted since.
    const next = others.filter((node) => !hasLeft(gm.record(node)) || contacts.includes(node)).slice(0, OTHERS_MAX);
    for (const node of next) this.#witnesses.delete(node);
    for (const node of next) this.#witnesses.add(node);
    return [...new Set([...overlay.activeView(), ...next])];
  }

  #refuseAfterLeave(call: string): void {
    if (this.#lastMembers === null) return;
    throw new Error(
      `${call}: ${this.#parts.gm.self} has left the cluster, so nothing was changed. Restart it to rejoin.`,
    );
  }

  #notifySoon(): void {
    if (this.#isNotifyTimed || this.#subscriptions.size === 0) return;
    this.#isNotifyTimed = true;
    this.#parts.host.timers.after(NOTIFY_US, () => {
      this.#isNotifyTimed = false;
      // A listener may end a subscription, add one, or change the list.
      for (const subscription of [...this.#subscriptions])
        if (this.#subscriptions.has(subscription)) void this.#notify(subscription);
    });
  }

  async #notify(subscription: Subscription): Promise<void> {
    const { listener, last } = subscription;
    const members = this.members();
    if (last?.length === members.length && members.every((member, i) => isSame(member, last[i]!))) return;
    subscription.last = members;
    try {
      await listener([...members]);
    } catch (error) {
      const details = (): string => (error instanceof Error ? (error.stack ?? error.message) : shown(error));
      this.#parts.host.log("A listener of onMembers has failed.", details, "error");
    }
  }
}

/** The table of tags keeps one object for as long as a member's tags are equal. */
function isSame(a: Member, b: Member): boolean {
  return a.name === b.name && a.status === b.status && a.tags === b.tags;
}
