/**
 * The promises of the member list, of tags and of a directory, while nodes leave, are forgotten and are replaced.
 * The monitor checks them during faults. `fault` describes what must still come true after healing.
 */
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import type { MembershipRecord, MembershipRecords } from "./record.ts";

export type Listed = {
  readonly name: string;
  readonly status: string;
  readonly epoch: number;
  /** The tags as JSON, and their place among all tags of that name. The place of no tags is 0. */
  readonly tags: string;
  readonly place: number;
};

/** One boot of a machine, which may have a new name. */
export type Instance = {
  readonly name: string;
  members(): readonly Listed[];
  /** Null without a directory. Backends are written as `node port`; `stored` are all that its map has. */
  backends(): { readonly own: string; readonly offered: readonly string[]; readonly stored: readonly string[] } | null;
};

export type TurnoverRecords = Pick<MembershipRecords, "membership.record"> & {
  readonly "turnover.started": Instance;
  readonly "turnover.tagged": string;
  readonly "turnover.forgot": string;
  readonly "turnover.notified": readonly Listed[];
  readonly "turnover.called": "leave" | "withdraw";
  /** `isPremature`: it returned before its deadline, although another member might still have confirmed it. */
  readonly "turnover.returned": { readonly call: string; readonly isConfirmed: boolean; readonly isPremature: boolean };
};

type Boot = {
  readonly instance: Instance;
  readonly calls: Map<string, number>;
  openCalls: number;
  tags: string;
  notified: readonly Listed[];
  /** By name, the latest tags that it has listed since that name last expired. */
  readonly places: Map<string, number>;
  /** By version: when this boot accepted the record, and when it trimmed it. */
  readonly heard: Map<string, { readonly about: string; readonly atUs: number; trimmedUs: number }>;
  /** By name, the version that it holds. */
  readonly held: Map<string, string>;
};

const LEFT_CLOCK = Number.MAX_SAFE_INTEGER;

export type TurnoverLimits = {
  /** The age at which a record expires, and how much later a node may notice that. */
  readonly dayUs: number;
  readonly lateUs: number;
  /** In this time without faults, the age of a record reaches every node. */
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
  /** By machine. */
  readonly #boots: Map<string, Boot> = new Map();
  /** When each name first left or was forgotten. */
  readonly #goneUs: Map<string, number> = new Map();
  /** The last records, by version, that a node has accepted while it was staying itself. */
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

  /** Describes why the lists of these machines are not yet right, or returns null. */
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
    // The node that confirmed it may have crashed since.
    if (call !== "withdraw" || this.#lastDownUs >= boot.calls.get(call)!) return;
    const others = [...this.#boots.values()].filter((other) => other !== boot);
    const { own } = boot.instance.backends()!; // it has a directory
    if (others.length > 0 && others.every(({ instance }) => instance.backends()!.stored.includes(own)))
      this.#violate(moment, "withdrawal-is-known", "reported its withdrawal as confirmed, but no other node has it");
  }

  /** No node may still hold a record of which another one knows that it is older than a day. */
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

/** Each boot has this many places for its tags. */
export const PLACES_PER_BOOT = 1_000_000;

function bootOf(place: number): number {
  return Math.floor(place / PLACES_PER_BOOT);
}

/** Exactly the running nodes are alive, with their latest tags, and the listener knows it. */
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

/** Exactly the backends that were not withdrawn are offered, and the map has none of a node that has left. */
function backendFault({ instance }: Boot, boots: readonly Boot[]): string | null {
  const backends = instance.backends();
  if (backends === null) return null;
  const left = instance.members().filter(({ status }) => status === "left");
  const stale = backends.stored.find((entry) => left.some(({ name }) => entry.startsWith(`${name} `)));
  if (stale !== undefined) return `the map of ${instance.name} has the backend ${stale}, whose node has left`;
  const serving = boots.filter(({ calls }) => !calls.has("withdraw")).map((boot) => boot.instance.backends()!.own);
  return difference(`the backends of ${instance.name}`, backends.offered, serving);
}

/** All nodes agree on which names have failed and which have left. If a day can pass, all of them expire. */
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
