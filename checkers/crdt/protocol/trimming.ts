/**
 * Rules for trimming. A trim releases a replica from keeping history, so it needs evidence that has arrived: a report
 * from every peer, all about the same boots, of contents that are durable here. Reports must be true in turn.
 */
import type { Boot, Turn } from "./boot.ts";
import { type Counts, covers, isSame, NONE, raised, textOf } from "./counts.ts";
import { type Header, type Report, type SharedMessage, type Status, seenOf } from "./step.ts";

export class Trimming {
  readonly #boot: Boot;
  readonly #reports: Map<string, Report> = new Map();
  /** What there is to catch up with: the first report of each peer, or of its next boot if it was not stored by then. */
  readonly #offers: Map<string, Header & Report> = new Map();

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  take(peer: string, report: Header & Report, { durable }: Status): void {
    this.#reports.set(peer, report);
    const offer = this.#offers.get(peer);
    const stands = offer !== undefined && (offer.boot === report.boot || covers(durable ?? NONE, offer.seen));
    if (!stands) this.#offers.set(peer, report);
  }

  made(status: Status): void {
    const missing = this.#peersToCatchUp(status);
    if (missing > 0)
      this.#boot.violate("crdt-releases", `made an update when it had yet to catch up with ${missing} of its peers`);
  }

  /** The boot that forms the cluster has lost nothing. */
  #peersToCatchUp({ durable }: Status): number {
    const { incarnation, options } = this.#boot;
    if (incarnation === 1 || options.trimming === null) return 0;
    const done = [...this.#offers.values()].filter(({ seen }) => covers(durable ?? NONE, seen));
    return options.trimming.catchUpPeers - done.length;
  }

  round(turn: Turn<SharedMessage>): void {
    const boot = this.#boot;
    const { trimming } = boot.options;
    if (turn.before.blockedCount > 0 && this.#peersToCatchUp(turn.before) <= 0)
      boot.violate("crdt-progress", "keeps an update waiting, though it has caught up");
    if (trimming === null) return;
    const durable = turn.before.durable ?? NONE;
    const time = Math.max(0, ...durable.entries.map(({ actor, counter }) => this.#timeOf(actor, counter)));
    let boots = raised(NONE, boot.host, boot.incarnation);
    for (const [peer, incarnation] of boot.heard) boots = raised(boots, peer, incarnation);
    for (const peer of boot.rounds % trimming.everyRounds === 0 ? boot.peers : []) {
      const report = turn.claim("report", peer)?.message;
      if (report === undefined) boot.violate("crdt-progress", `sent ${peer} no report in round ${boot.rounds}`);
      else if (report.time !== time || !isSame(report.boots, boots) || !isSame(report.seen, seenOf(turn.before))) {
        const truth = `${textOf(seenOf(turn.before))}, the boots ${textOf(boots)} and the durable time ${time}`;
        boot.violate("crdt-releases", `sent ${peer} a report that differs from its contents ${truth}`);
      }
    }
    const obstacle = this.#obstacle(durable, boots);
    const stable = obstacle === null ? Math.min(time, ...[...this.#reports.values()].map((it) => it.time)) : 0;
    turn.trimmedAt = Math.max(turn.trimmedAt, stable);
    if (turn.after.trimmedAt <= turn.trimmedAt) return;
    const why = obstacle ?? `only ${stable} is stable`;
    const what = `trimmed its history up to time ${turn.after.trimmedAt}, though ${why}`;
    // Until all peers have named the same boots, one of them may still accept an older update from an ended boot.
    const isUnsafe = boot.peers.some((peer) => !isSame(this.#reports.get(peer)?.boots ?? NONE, boots));
    if (isUnsafe && boot.options.hasAddedObligations) boot.breach("crdt-releases", what);
    else boot.violate("crdt-releases", what);
  }

  #timeOf(actor: string, sequence: number): number {
    return this.#boot.shared.times.get(`${actor}/${sequence}`) ?? 0;
  }

  #obstacle(durable: Counts, boots: Counts): string | null {
    for (const peer of this.#boot.peers) {
      const report = this.#reports.get(peer);
      if (report === undefined) return `${peer} has not reported`;
      if (!isSame(report.boots, boots))
        return `${peer} reported the boots ${textOf(report.boots)}, not ${textOf(boots)}`;
      if (!covers(durable, report.seen)) return `${peer} reported updates that are not durable here`;
    }
    return null;
  }
}
