/**
 * Checks how the nodes of a cluster learn that a member has left, was forgotten or has expired. The monitor checks
 * safety during faults. Its `pending` method checks convergence after healing.
 */
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import type { MembershipRecord } from "./record.ts";
import { byName, type Call, type Instance, type Member, mismatch, type TurnoverRecords } from "./turnover-record.ts";

type Boot = {
  readonly instance: Instance;
  readonly openCalls: Set<Call>;
  /**
   * For each version of a membership record: when this boot accepted it, and when this boot removed it as expired
   * (Infinity if it has not).
   */
  readonly heard: Map<string, { readonly about: string; readonly atUs: number; trimmedUs: number }>;
  /** The record that this boot holds for each member, by member name. */
  readonly held: Map<string, MembershipRecord>;
};

const LEFT_CLOCK = Number.MAX_SAFE_INTEGER;

export type TurnoverLimits = {
  /** The age at which a membership record expires. A node may notice the expiry up to `lateUs` later. */
  readonly dayUs: number;
  readonly lateUs: number;
  /** The time without faults that every node needs to learn the age of a membership record. */
  readonly calmUs: number;
  readonly contact: string;
  readonly recordsPerMessageMax: number;
};

export class TurnoverMonitor implements Monitor<TurnoverRecords> {
  readonly name = "membership-turnover";
  readonly listens: Listeners<TurnoverRecords & HostRecords> = {
    "turnover.started": ({ instance }, { host }) => {
      this.#boots.set(host, { instance, openCalls: new Set(), heard: new Map(), held: new Map() });
    },
    "turnover.called": (call, { host }) => void this.#boots.get(host)!.openCalls.add(call),
    "turnover.returned": ({ call, result }, { host }) => {
      const { instance, openCalls, held } = this.#boots.get(host)!;
      openCalls.delete(call);
      const own = held.get(instance.name);
      if (call.name === "leave" && result === true && (own === undefined || !this.#handedOver.has(versionOf(own))))
        this.#violate(host, "leave-is-known", "reported its leave as confirmed, but no node that stayed has it");
    },
    "membership.record": (record, moment) => this.#onRecord(record, moment),
    "membership.recommended": (peer, { host }) => {
      if (this.#boots.get(host)?.held.get(peer)?.clock === LEFT_CLOCK && peer !== this.#limits.contact)
        this.#violate(host, "left-is-not-probed", `probes ${peer}, which has left and is not a contact`);
    },
    "membership.boundary": ({ event: { name, data } }, { host }) => {
      const count = name === "sent" && "records" in data.message ? data.message.records.length : 0;
      if (count > this.#limits.recordsPerMessageMax)
        this.#violate(host, "message-limit", `sends ${count} records at once`);
    },
    "host.down": (host) => void this.#boots.delete(host),
  };
  readonly violations: Violation[] = [];
  readonly #limits: TurnoverLimits;
  /** The current boot of each running machine. */
  readonly #boots: Map<string, Boot> = new Map();
  /** The time at which each version of a membership record was made. */
  readonly #madeUs: Map<string, number> = new Map();
  /**
   * The versions of leave records (a node's final record) that another node accepted while it was not leaving itself.
   */
  readonly #handedOver: Set<string> = new Set();
  #agreedUs: number | null = null;

  constructor(limits: TurnoverLimits) {
    this.#limits = limits;
  }

  /**
   * Describes why the member lists of the given machines have not converged yet, or returns null. Exactly the running
   * nodes must be listed as alive, with their latest tags. All nodes must agree on the failed and departed members, and
   * list none of them once the run is older than `dayUs`, the lifetime of a membership record.
   */
  pending(machines: readonly string[], timeUs: number): Violation | null {
    const absent = machines.find((machine) => !this.#boots.has(machine));
    if (absent !== undefined) return { message: `${absent} has not started` };
    const boots = [...this.#boots.values()];
    const busy = boots.find(
      ({ instance, openCalls, held }) => openCalls.size > 0 || held.get(instance.name)?.clock === LEFT_CLOCK,
    );
    const running = boots.flatMap(({ instance }) => instance.members().filter(({ name }) => name === instance.name));
    const fault = busy
      ? { message: `a call of ${busy.instance.name} has not returned`, about: [busy.instance.name] }
      : listFault(boots, (members) => members.filter(isAlive), running);
    this.#agreedUs = fault === null ? (this.#agreedUs ?? timeUs) : null;
    if (fault !== null) return fault;
    if (timeUs - this.#agreedUs! >= this.#limits.calmUs) this.#checkExpiry(boots, timeUs);
    // Ignore the tags of failed and departed members, because their last tags may not have reached every node.
    const departed = (members: readonly Member[]): Member[] =>
      members.flatMap((member) => (isAlive(member) ? [] : { ...member, tags: {} }));
    const all = boots.flatMap(({ instance }) => departed(instance.members()));
    return listFault(boots, departed, this.#limits.dayUs < timeUs ? [] : all);
  }

  #onRecord(record: MembershipRecord, { host, timeUs }: Moment): void {
    const { host: name, about, epoch, clock, removed } = record;
    const boot = this.#boots.get(host);
    const version = versionOf(record);
    // Normally only a node that stays may confirm another's leave. If messages hold only one record, a node that is
    // itself leaving may too, because its own leave record travels in a separate message.
    const isStaying = this.#limits.recordsPerMessageMax === 1 || boot?.held.get(name)?.clock !== LEFT_CLOCK;
    if (clock === LEFT_CLOCK && about !== name && isStaying) this.#handedOver.add(version);
    const isNew = !this.#madeUs.has(version);
    if (isNew) this.#madeUs.set(version, timeUs);
    if (boot === undefined) return;
    const before = boot.held.get(about);
    if (removed) {
      const ageUs = timeUs - this.#madeUs.get(version)!;
      if (ageUs < 0.99 * this.#limits.dayUs)
        this.#violate(host, "names-stay", `no longer lists ${about}, whose last record is only ${ageUs} us old`);
      boot.held.delete(about);
      const heard = boot.heard.get(version);
      if (heard !== undefined) heard.trimmedUs = timeUs;
      return;
    }
    const isCause = (call: Call): boolean => (about === name ? call.name === "leave" : call.argument === about);
    if (clock === LEFT_CLOCK && isNew && before?.clock !== LEFT_CLOCK && ![...boot.openCalls].some(isCause))
      this.#violate(host, "left-has-cause", `lists ${about} as left, which has neither left nor been forgotten`);
    if (before?.clock === LEFT_CLOCK && clock !== LEFT_CLOCK && (epoch <= before.epoch || about === name))
      this.#violate(host, "left-stays", `no longer lists ${about} as left, which has not returned or expired`);
    boot.held.set(about, record);
    boot.heard.set(version, { about, atUs: timeUs, trimmedUs: Number.POSITIVE_INFINITY });
  }

  /** Checks that no node still holds a membership record that some node knows to be older than `dayUs`. */
  #checkExpiry(boots: readonly Boot[], timeUs: number): void {
    const { dayUs, lateUs } = this.#limits;
    for (const [version, { about, atUs, trimmedUs }] of boots.flatMap(({ heard }) => [...heard])) {
      if (timeUs - atUs < dayUs + lateUs || timeUs - trimmedUs > dayUs) continue;
      const holder = [...this.#boots].find(
        ([, { held }]) => held.has(about) && versionOf(held.get(about)!) === version,
      );
      if (holder === undefined) continue;
      const what = `still lists ${about}, whose last record is ${timeUs - atUs} us old; the limit is ${dayUs} us`;
      this.#violate(holder[0], "dead-names-expire", what, timeUs);
    }
  }

  #violate(host: string, property: string, what: string, timeUs?: number): void {
    const message = `${this.#boots.get(host)?.instance.name ?? host} ${what}`;
    if (this.violations.length === 0) this.violations.push({ property, host, message, ...(timeUs && { timeUs }) });
  }
}

function versionOf({ about, epoch, clock }: MembershipRecord): string {
  return `${about} ${epoch} ${clock}`;
}

function isAlive({ status }: Member): boolean {
  return status === "alive";
}

/** Describes the first node at which the selected part of the member list is not `expected`, or returns null. */
function listFault(
  boots: readonly Boot[],
  select: (members: readonly Member[]) => readonly Member[],
  expected: readonly Member[],
): Violation | null {
  const faults = boots.map(({ instance }) =>
    mismatch(`the member list of ${instance.name}`, byName(select(instance.members())), byName(expected)),
  );
  return faults.find((fault) => fault !== null) ?? null;
}
