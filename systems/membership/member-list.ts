/**
 * The member list, and the calls that change it: leaving, forgetting and setting tags.
 *
 * A node has left if its record has the maximum clock of its epoch (gm/record.ts). No other record of that boot can
 * replace it, but the next boot does, with its higher epoch.
 */
import type { Host } from "../../sim/host.ts";
import { demand, demandLike, shown } from "../kit/demands.ts";
import type { Gm } from "./gm/gm.ts";
import { hasLeft } from "./gm/record.ts";
import type { TagTable } from "./gm/tags.ts";
import { checkLimit, CONFIRM_US, retryUntilDecided } from "./retry.ts";
import type { Member, Membership, Routes } from "./membership.ts";
import type { ClosableOverlay } from "./overlay/overlay.ts";

export type MemberListParts = {
  readonly host: Host;
  readonly overlay: ClosableOverlay;
  readonly gm: Gm;
  readonly routes: Routes;
  readonly tags: TagTable;
  readonly contacts: readonly string[];
};

/**
 * Lets a layer that stores other nodes' data remove that data. `listener` is called with each name passed to `forget`,
 * unless that node is alive.
 */
export type Forgetting = { onForget(listener: (name: string) => void): void };

type MemberListCalls = Pick<Membership, "members" | "onMembers" | "setTags" | "leave" | "forget"> &
  Forgetting & {
    /** Refuses further changes, and resolves when all pending calls of `leave` have ended. */
    close(): Promise<unknown>;
  };

type Subscription = { readonly listener: (members: readonly Member[]) => unknown; last: readonly Member[] | null };

/** Changes of the member list are batched for this long, because each notification lists all members. */
const NOTIFY_US = 10_000;
/** Each attempt to confirm a leave asks all neighbours, plus this many other nodes in rotation. */
const OTHERS_MAX = 3;

/** Starts the member list. Its calls are returned as plain functions, so that a program can destructure them. */
export function startMemberList(parts: MemberListParts): MemberListCalls {
  const memberList = new MemberList(parts);
  return {
    members: () => memberList.members(),
    onMembers: (listener) => memberList.onMembers(listener),
    setTags: (tags) => memberList.setTags(tags),
    leave: (withinUs = CONFIRM_US) => memberList.leave(withinUs),
    forget: (name) => memberList.forget(name),
    onForget: (listener) => memberList.onForget(listener),
    close: () => memberList.close(),
  };
}

class MemberList implements MemberListCalls {
  readonly #parts: MemberListParts;
  readonly #subscriptions: Set<Subscription> = new Set();
  readonly #forgetListeners: ((name: string) => void)[] = [];
  #isNotifyTimed = false;
  /**
   * The member list frozen when this node left, or null if it has not left. After leaving, it reaches no other node and
   * would list them all as failed.
   */
  #lastMembers: readonly Member[] | null = null;
  /** The nodes that could confirm this node's leave, in the order in which they are asked. */
  #confirmers: Set<string> = new Set();
  readonly #leaves: Set<Promise<boolean>> = new Set();
  #isClosed = false;

  constructor(parts: MemberListParts) {
    this.#parts = parts;
    const { overlay, gm, tags, contacts } = parts;
    // Keep contacts in the passive view even after they leave. A contact may restart with an empty disk and no contact
    // of its own, and only other nodes can then find it.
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
    this.#refuseAfterStop("leave");
    const leave = this.#leave(withinUs);
    this.#leaves.add(leave);
    return await leave.finally(() => this.#leaves.delete(leave));
  }

  close(): Promise<unknown> {
    this.#isClosed = true;
    return Promise.allSettled(this.#leaves);
  }

  async #leave(withinUs: number): Promise<boolean> {
    const { host, overlay, gm } = this.#parts;
    checkLimit(withinUs);
    if (this.#lastMembers === null) this.#beginLeave();
    const leaveProtocol = gm.leave();
    const isConfirmed = await retryUntilDecided(host, withinUs, () => {
      if (leaveProtocol.isConfirmed) return true;
      const confirmers = this.#nextConfirmers();
      leaveProtocol.ask(confirmers);
      return confirmers.length === 0 ? false : null;
    });
    // Drop the links last. A neighbour that lost its link before it had the leave record would mistake the leave for a
    // crash.
    for (const peer of overlay.activeView()) overlay.drop(peer);
    return isConfirmed;
  }

  #beginLeave(): void {
    const { overlay, gm, routes, contacts } = this.#parts;
    const asLeft = (member: Member): Member => (member.name === gm.self ? { ...member, status: "left" } : member);
    this.#lastMembers = this.members().map(asLeft);
    this.#confirmers = new Set([overlay.activeView(), routes.reachableNodes(), contacts, overlay.passiveView()].flat());
    overlay.close();
    this.#notifySoon();
  }

  /** Returns the nodes to ask next for a confirmation of the leave. The list is empty if all known nodes have left. */
  #nextConfirmers(): string[] {
    const { overlay, gm, contacts } = this.#parts;
    for (const { node } of gm.records()) this.#confirmers.add(node);
    const others = [...this.#confirmers].filter((node) => node !== gm.self);
    if (others.every((node) => hasLeft(gm.record(node)))) return [];
    // Also ask contacts that have left, because they are the most likely to have restarted since.
    const next = others.filter((node) => !hasLeft(gm.record(node)) || contacts.includes(node)).slice(0, OTHERS_MAX);
    for (const node of next) this.#confirmers.delete(node);
    for (const node of next) this.#confirmers.add(node);
    return [...new Set([...overlay.activeView(), ...next])];
  }

  #refuseAfterStop(call: string): void {
    if (this.#isClosed) throw new Error(`${call}: this membership was stopped, so nothing was changed.`);
  }

  #refuseAfterLeave(call: string): void {
    this.#refuseAfterStop(call);
    if (this.#lastMembers === null) return;
    throw new Error(
      `${call}: ${this.#parts.gm.self} has left the cluster, so nothing was changed. Stop it and start it again to rejoin.`,
    );
  }

  #notifySoon(): void {
    if (this.#isNotifyTimed || this.#subscriptions.size === 0) return;
    this.#isNotifyTimed = true;
    this.#parts.host.timers.after(NOTIFY_US, () => {
      this.#isNotifyTimed = false;
      // Iterate over a copy, because a listener may end a subscription, add one, or change the member list.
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

/**
 * True if two members are equal. Tags are compared by identity, because the tag table keeps one object while they are
 * unchanged.
 */
function isSame(a: Member, b: Member): boolean {
  return a.name === b.name && a.status === b.status && a.tags === b.tags;
}
