/**
 * Checks each belief of a failure detector against the information that its node had received before.
 *
 * - An update about a peer is accepted only if it is newer: it has a higher incarnation, or a worse condition in the
 *   same incarnation (SWIM, section 4.2). A node's own conclusion is never older than the state that it holds.
 * - Only the peer raises its incarnation, so no node holds an incarnation that the peer has not announced. Each boot
 *   and each refutation announces a higher incarnation than all before, unless the disk was lost or damaged
 *   (`forgive`).
 * - A peer is declared dead only after it has been suspected in its current incarnation for the whole refutation
 *   period.
 * - The sequence numbers of accepted responses from a peer increase. A response to an earlier probe or boot is not
 *   evidence of life.
 *
 * A detector's state is in memory, so it starts empty at each boot.
 */
import type { Listeners, Monitor } from "../monitor.ts";
import type { DetectorRecord, MembershipRecords } from "./record.ts";
import { VIOLATIONS_MAX, type ViewViolation } from "./views.ts";

type News = Extract<DetectorRecord, { readonly kind: "heard" | "concluded" }>;
type Own = Extract<DetectorRecord, { readonly kind: "own" }>;
type Answer = Extract<DetectorRecord, { readonly kind: "answered" }>;

/** The state that one boot of a failure detector holds for one peer. */
type Held = {
  news: Pick<News, "condition" | "version"> | null;
  /**
   * The time since which the peer has been suspect or dead in its current incarnation. Null while it is considered
   * alive.
   */
  suspectedUs: number | null;
  sequence: number;
};
type Observer = { readonly incarnation: number; readonly peers: Map<string, Held> };

const RANK = { alive: 0, suspect: 1, dead: 2 } as const;

export class DetectorFactMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-detector";
  readonly listens: Listeners<MembershipRecords> = {
    "membership.detector": (record, { timeUs }) => this.observe(timeUs, record),
  };
  readonly violations: ViewViolation[] = [];
  readonly #suspectUs: number;
  readonly #observers: Map<string, Observer> = new Map();
  /** The highest incarnation number that each node has ever announced. */
  readonly #announced: Map<string, number> = new Map();
  /** The incarnation number that each node announced last. Its next announcement must be higher. */
  readonly #own: Map<string, number> = new Map();
  /** For each node whose disk was wiped or damaged, the boot in which that happened. */
  readonly #damagedInBoot: Map<string, number> = new Map();

  /** `suspectUs` is the time that a suspect has to refute the suspicion. */
  constructor({ suspectUs }: { readonly suspectUs: number }) {
    this.#suspectUs = suspectUs;
  }

  /**
   * Call when the node's disk was wiped or damaged in or after boot `incarnation`. It may then reuse incarnation
   * numbers.
   */
  forgive(host: string, incarnation: number): void {
    this.#own.delete(host);
    this.#damagedInBoot.set(host, incarnation);
  }

  observe(timeUs: number, record: DetectorRecord): void {
    if (record.kind === "own") this.#onOwn(timeUs, record);
    else if (record.kind === "answered") this.#onAnswer(timeUs, record);
    else this.#onNews(timeUs, record);
  }

  #onOwn(timeUs: number, { host, incarnation, version }: Own): void {
    this.#announced.set(host, Math.max(version, this.#announced.get(host) ?? 0));
    if (incarnation <= (this.#damagedInBoot.get(host) ?? 0)) return;
    const before = this.#own.get(host);
    this.#own.set(host, version);
    if (before === undefined || version > before) return;
    this.#violate(
      timeUs,
      host,
      `${host} announced its incarnation as ${version} after ${before}, though its disk was intact`,
    );
  }

  #onAnswer(timeUs: number, record: Answer): void {
    const held = this.#heldOf(record);
    const { host, peer, sequence } = record;
    if (sequence <= held.sequence)
      this.#violate(
        timeUs,
        host,
        `${host} accepted stale response ${sequence} from ${peer} as a sign of life after response ${held.sequence}`,
      );
    held.sequence = Math.max(sequence, held.sequence);
  }

  #onNews(timeUs: number, record: News): void {
    const held = this.#heldOf(record);
    const { host, peer, kind, condition, version, atUs } = record;
    const before = held.news;
    const order = before === null ? 1 : version - before.version || RANK[condition] - RANK[before.condition];
    if (order < 0 || (order === 0 && kind === "heard")) {
      const found = `${condition} in ${version} after ${before!.condition} in ${before!.version}`; // null gives order 1
      this.#violate(
        timeUs,
        host,
        `${host} accepted a status of ${peer} that is not newer than the one it had: ${found}`,
      );
    }
    const announced = this.#announced.get(peer);
    if (announced !== undefined && version > announced)
      this.#violate(
        timeUs,
        host,
        `${host} holds incarnation ${version} of ${peer}, which never announced one above ${announced}`,
      );
    if (kind === "concluded") this.#checkConclusion(timeUs, record, held);
    if (condition === "alive") held.suspectedUs = null;
    else if (held.suspectedUs === null || version !== before?.version) held.suspectedUs = atUs;
    held.news = { condition, version };
  }

  #checkConclusion(timeUs: number, { host, peer, atUs, version }: News, { news, suspectedUs }: Held): void {
    const forUs = suspectedUs === null || news?.version !== version ? 0 : atUs - suspectedUs;
    if (forUs >= this.#suspectUs) return;
    const what = `${host} declared ${peer} dead after suspecting it for ${forUs} us in incarnation ${version}`;
    this.#violate(timeUs, host, `${what}, but suspects have ${this.#suspectUs} us to refute`);
  }

  #heldOf({ host, incarnation, peer }: DetectorRecord): Held {
    const known = this.#observers.get(host);
    const observer = known?.incarnation === incarnation ? known : { incarnation, peers: new Map<string, Held>() };
    if (observer !== known) this.#observers.set(host, observer);
    let held = observer.peers.get(peer);
    if (held === undefined) observer.peers.set(peer, (held = { news: null, suspectedUs: null, sequence: -1 }));
    return held;
  }

  #violate(timeUs: number, host: string, message: string): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push({ host, timeUs, message });
  }
}
