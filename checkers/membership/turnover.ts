/**
 * Checks the guarantees of the member list, tags and service directory while nodes leave, are forgotten and are
 * replaced. The monitor checks safety during faults. Its `fault` method checks convergence after healing.
 */
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import type { MembershipRecord, MembershipRecords } from "./record.ts";

export type Listed = {
  readonly name: string;
  readonly status: string;
  readonly epoch: number;
  /**
   * The member's tags as JSON. `place` is their position in the sequence of tags set under that name, or 0 if there are
   * none.
   */
  readonly tags: string;
  readonly place: number;
};

/** The monitor's access to one boot of a machine. Each boot may use a new node name. */
export type Instance = {
  readonly name: string;
  members(): readonly Listed[];
  /**
   * Returns backends as `node port`: this node's `own`, those that its directory offers, and all those `stored` in its
   * map. Returns null if the node has no service directory.
   */
  backends(): { readonly own: string; readonly offered: readonly string[]; readonly stored: readonly string[] } | null;
};

export type TurnoverRecords = Pick<MembershipRecords, "membership.record"> & {
  readonly "turnover.started": Instance;
  readonly "turnover.tagged": string;
  readonly "turnover.forgot": string;
  readonly "turnover.notified": readonly Listed[];
  readonly "turnover.called": "leave" | "withdraw";
  /**
   * A call of `leave` or `withdraw` returned. `isPremature` is true if it returned before its deadline, although
   * another member might still have confirmed it.
   */
  readonly "turnover.returned": { readonly call: string; readonly isConfirmed: boolean; readonly isPremature: boolean };
};

type Boot = {
  readonly instance: Instance;
  readonly calls: Map<string, number>;
  openCalls: number;
  tags: string;
  notified: readonly Listed[];
  /**
   * For each member, the position of the newest tags that this boot has listed since the member's record last expired.
   */
  readonly places: Map<string, number>;
  /**
   * For each version of a membership record, when this boot accepted it and when it trimmed it (infinity if it has
   * not).
   */
  readonly heard: Map<string, { readonly about: string; readonly atUs: number; trimmedUs: number }>;
  /** The version of each member's record that this boot holds, by member name. */
  readonly held: Map<string, string>;
};

const LEFT_CLOCK = Number.MAX_SAFE_INTEGER;

export type TurnoverLimits = {
  /** The age at which a membership record expires. A node may notice the expiry up to `lateUs` later. */
  readonly dayUs: number;
  readonly lateUs: number;
  /** The time without faults that every node needs to learn the age of a membership record. */
  readonly calmUs: number;
};

export class TurnoverMonitor implements Monitor<TurnoverRecords> {
  readonly name = "membership-turnover";
  readonly listens: Listeners<TurnoverRecords & HostRecords> = {
    "turnover.started": (instance, { host }) => {
      const maps = { calls: new Map(), places: new Map(), heard: new Map(), held: new Map() };
      this.#boots.set(host, { instance, ...maps, openCalls: 0, tags: "{}", notified: [] });
    },
    "turnover.tagged": (tags, { host }) => {
      this.#boots.get(host)!.tags = tags;
    },
    "turnover.forgot": (name, { timeUs }) => void this.#goneUs.set(name, this.#goneUs.get(name) ?? timeUs),
    "turnover.notified": (list, moment) => this.#onList(list, moment),
    "turnover.called": (call, { host, timeUs }) => {
      const boot = this.#boots.get(host)!;
      boot.openCalls += 1;
      boot.calls.set(call, boot.calls.get(call) ?? timeUs);
      if (call === "leave") this.#goneUs.set(boot.instance.name, this.#goneUs.get(boot.instance.name) ?? timeUs);
    },
    "turnover.returned": (result, moment) => this.#onResult(result, moment),
    "membership.record": (record, moment) => this.#onRecord(record, moment),
    "host.down": (host, { timeUs }) => {
      this.#boots.delete(host);
      this.#lastDownUs = timeUs;
    },
  };
  readonly violations: Violation[] = [];
  readonly #limits: TurnoverLimits;
  /** The current boot of each running machine. */
  readonly #boots: Map<string, Boot> = new Map();
  /** The time at which each node name first left the cluster or was forgotten. */
  readonly #goneUs: Map<string, number> = new Map();
  /**
   * The versions of leave records (a node's final record) that another node accepted while it was not leaving itself.
   */
  readonly #handedOver: Set<string> = new Set();
  /** The machines that have lost data, and may therefore reuse epochs. */
  readonly #damaged: Set<string> = new Set();
  #lastDownUs = -1;
  #agreedUs: number | null = null;

  constructor(limits: TurnoverLimits) {
    this.#limits = limits;
  }

  forgive(host: string): void {
    this.#damaged.add(host);
  }

  /** Describes why the member lists or backends of the given machines have not converged yet, or returns null. */
  fault(machines: readonly string[], timeUs: number): string | null {
    const absent = machines.find((machine) => !this.#boots.has(machine));
    if (absent !== undefined) return `${absent} has not started`;
    const boots = [...this.#boots.values()];
    const busy = boots.find(({ openCalls, calls }) => openCalls > 0 || calls.has("leave"));
    const faults = boots.map((boot) => listFault(boot, boots) ?? backendFault(boot, boots));
    const fault = busy ? `a call of ${busy.instance.name} has not returned` : faults.find((it) => it !== null);
    this.#agreedUs = fault === undefined ? (this.#agreedUs ?? timeUs) : null;
    if (fault !== undefined) return fault;
    if (timeUs - this.#agreedUs! >= this.#limits.calmUs) this.#checkExpiry(boots, timeUs);
    return departedFault(boots, this.#limits.dayUs < timeUs);
  }

  #onRecord({ host: name, about, epoch, clock, removed }: MembershipRecord, { host, timeUs }: Moment): void {
    const boot = this.#boots.get(host);
    const version = `${about} ${epoch} ${clock}`;
    const isStaying = !boot?.held.get(name)?.endsWith(` ${LEFT_CLOCK}`);
    if (clock === LEFT_CLOCK && about !== name && isStaying) this.#handedOver.add(version);
    if (boot === undefined) return;
    if (!removed) {
      boot.held.set(about, version);
      boot.heard.set(version, { about, atUs: timeUs, trimmedUs: Number.POSITIVE_INFINITY });
      return;
    }
    boot.held.delete(about);
    boot.places.delete(about);
    const heard = boot.heard.get(version);
    if (heard !== undefined) heard.trimmedUs = timeUs;
  }

  #onList(list: readonly Listed[], moment: Moment): void {
    const boot = this.#boots.get(moment.host)!;
    for (const { name, status, place, tags } of list) {
      if (status === "left" && !this.#goneUs.has(name))
        this.#violate(moment, "left-has-cause", `lists ${name} as left, which has neither left nor been forgotten`);
      const latest = boot.places.get(name) ?? 0;
      if (place > latest) boot.places.set(name, place);
      const mayReuseEpochs = this.#damaged.has(name.split(":")[0]!) && bootOf(place) !== bootOf(latest);
      if (place > 0 && place < latest && !mayReuseEpochs)
        this.#violate(moment, "tags-advance", `lists ${name} with the tags ${tags}, after it had newer ones`);
    }
    for (const { name, epoch } of boot.notified.filter(({ status }) => status === "left")) {
      const now = list.find((member) => member.name === name);
      const mayHaveExpired = moment.timeUs - this.#goneUs.get(name)! > 0.99 * this.#limits.dayUs;
      if (now === undefined ? !mayHaveExpired : now.status !== "left" && now.epoch <= epoch)
        this.#violate(moment, "left-stays", `no longer lists ${name} as left, which has not returned or expired`);
    }
    boot.notified = list;
  }

  #onResult({ call, isConfirmed, isPremature }: TurnoverRecords["turnover.returned"], moment: Moment): void {
    const boot = this.#boots.get(moment.host)!;
    boot.openCalls -= 1;
    if (!isConfirmed && isPremature) this.#violate(moment, "calls-persist", `gave up its ${call} before the deadline`);
    if (!isConfirmed) return;
    if (call === "leave" && !this.#handedOver.has(boot.held.get(boot.instance.name) ?? ""))
      this.#violate(moment, "leave-is-known", "reported its leave as confirmed, but no node that stayed has it");
    // Skip the check of a withdrawal if any node has crashed since the call: it may be the node that confirmed it.
    if (call !== "withdraw" || this.#lastDownUs >= boot.calls.get(call)!) return;
    const others = [...this.#boots.values()].filter((other) => other !== boot);
    const { own } = boot.instance.backends()!; // a node that withdraws has a directory
    if (others.length > 0 && others.every(({ instance }) => instance.backends()!.stored.includes(own)))
      this.#violate(moment, "withdrawal-is-known", "reported its withdrawal as confirmed, but no other node has it");
  }

  /** Checks that no node still holds a membership record that some node knows to be older than `dayUs`. */
  #checkExpiry(boots: readonly Boot[], timeUs: number): void {
    const { dayUs, lateUs } = this.#limits;
    for (const [version, { about, atUs, trimmedUs }] of boots.flatMap(({ heard }) => [...heard])) {
      if (timeUs - atUs < dayUs + lateUs || timeUs - trimmedUs > dayUs) continue;
      const holder = [...this.#boots].find(([, { held }]) => held.get(about) === version)?.[0];
      if (holder === undefined) continue;
      const what = `still lists ${about}, whose last record is ${timeUs - atUs} us old; the limit is ${dayUs} us`;
      this.#violate({ host: holder, timeUs }, "dead-names-expire", what);
    }
  }

  #violate({ host, timeUs }: Pick<Moment, "host" | "timeUs">, property: string, what: string): void {
    const message = `${this.#boots.get(host)!.instance.name} ${what}`;
    if (this.violations.length === 0) this.violations.push({ property, host, timeUs, message });
  }
}

/**
 * The size of each boot's range of positions in a node's sequence of tags. Dividing a position by it gives the boot.
 */
export const PLACES_PER_BOOT = 1_000_000;

function bootOf(place: number): number {
  return Math.floor(place / PLACES_PER_BOOT);
}

/**
 * Describes what is wrong with a node's member list, or returns null. Exactly the running nodes must be alive, with
 * their latest tags, and the listener must have received the current list.
 */
function listFault({ instance, notified }: Boot, boots: readonly Boot[]): string | null {
  const members = instance.members();
  const alive = members.filter(({ status }) => status === "alive").map(({ name, tags }) => `${name} ${tags}`);
  const running = boots.map((boot) => `${boot.instance.name} ${boot.tags}`);
  const lines = (list: readonly Listed[]): string[] => list.map((it) => `${it.name} ${it.status} ${it.tags}`);
  return (
    difference(`the live members of ${instance.name}`, alive, running) ??
    difference(`the notifications of ${instance.name}`, lines(notified), lines(members))
  );
}

/**
 * Describes what is wrong with a node's directory, or returns null. It must offer exactly the running backends that
 * were not withdrawn, and its map must have no backend of a node that has left.
 */
function backendFault({ instance }: Boot, boots: readonly Boot[]): string | null {
  const backends = instance.backends();
  if (backends === null) return null;
  const left = instance.members().filter(({ status }) => status === "left");
  const stale = backends.stored.find((entry) => left.some(({ name }) => entry.startsWith(`${name} `)));
  if (stale !== undefined) return `the map of ${instance.name} has the backend ${stale}, whose node has left`;
  const serving = boots.filter(({ calls }) => !calls.has("withdraw")).map((boot) => boot.instance.backends()!.own);
  return difference(`the backends of ${instance.name}`, backends.offered, serving);
}

/**
 * Describes a disagreement about which members have failed or left, or returns null. With `mustExpire`, no node may
 * still list such a member.
 */
function departedFault(boots: readonly Boot[], mustExpire: boolean): string | null {
  const departed = boots.map(({ instance }) =>
    instance.members().flatMap(({ name, status }) => (status === "alive" ? [] : `${name} ${status}`)),
  );
  const expected = mustExpire ? [] : departed.flat();
  const faults = boots.map(({ instance }, i) => difference(`the members of ${instance.name}`, departed[i]!, expected));
  return faults.find((fault) => fault !== null) ?? null;
}

function difference(what: string, found: readonly string[], expected: readonly string[]): string | null {
  const missing = expected.find((item) => !found.includes(item));
  const extra = found.find((item) => !expected.includes(item));
  if (missing !== undefined) return `${what} lack ${missing}`;
  return extra === undefined ? null : `${what} include ${extra}`;
}
