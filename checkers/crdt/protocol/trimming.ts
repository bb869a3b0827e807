/**
 * Checks the rules for trimming history. A replica may trim only after it has received a report from every peer, all
 * reports name the same boots, and the reported updates are durable locally. The reports that a replica sends must be
 * accurate. systems/crdt/replication/stability.ts explains why each condition is needed.
 */
import type { Boot } from "./boot.ts";
import { type Counts, covers, isSame, NONE, nameOf, raised, textOf } from "./counts.ts";
import { type Message, type Report, type Status, type Step, seenOf } from "./step.ts";

export class Trimming {
  readonly #boot: Boot;
  /** The trimming reports received from each peer, in order of arrival. */
  readonly #reports: ReadonlyMap<string, Report[]>;

  constructor(boot: Boot) {
    this.#boot = boot;
    this.#reports = new Map(boot.peers.map((peer) => [peer, []]));
  }

  take(peer: string, report: Report): void {
    this.#reports.get(peer)?.push(report);
  }

  /**
   * Checks that a restarted replica has caught up with enough peers before it makes an update. It may have lost its
   * logical clock with its disk, and could otherwise make an update below a time that was already trimmed.
   */
  checkCaughtUp({ durable }: Status): void {
    const { incarnation, options } = this.#boot;
    if (incarnation === 1 || options.trimming === null) return;
    const done = [...this.#reports.values()].filter((all) => all.some(({ seen }) => covers(durable ?? NONE, seen)));
    const missing = options.trimming.catchUpPeers - done.length;
    if (missing > 0)
      this.#boot.violate("crdt-stability", `made an update when it had yet to catch up with ${missing} of its peers`);
  }

  /**
   * Checks that a replica trims history only when every peer's latest report names the same boots that it knows itself.
   * Until then, a peer may still accept an older update from a boot that has ended.
   */
  checkBoots({ before, after }: Step): void {
    if (this.#boot.options.trimming === null || after.trimmedAt <= before.trimmedAt) return;
    const boots = this.#knownBoots();
    if ([...this.#reports.values()].every((all) => isSame(all.at(-1)?.boots ?? NONE, boots))) return;
    const why = this.#obstacle(before.durable ?? NONE, boots);
    this.#boot.violate("crdt-releases", `trimmed its history up to time ${after.trimmedAt}, though ${why}`);
  }

  /**
   * Checks that the reports sent in this step are accurate, and that the peers' reports and the durable updates justify
   * any new trim time.
   */
  checkEvidence(step: Step<Message>): void {
    for (const { to, message } of step.sent) {
      const flaw = message.type === "report" ? this.#flawOf(message, step) : null;
      if (flaw !== null) this.#boot.violate("crdt-stability", `sent ${to} a report ${flaw}`);
    }
    const { trimmedAt, durable } = step.after;
    // Nothing to check if the trim time did not advance, or if it came with a state transfer and so is the sender's.
    if (trimmedAt <= step.before.trimmedAt || (step.kind === "message" && step.message.type === "part")) return;
    const isEvidence = ({ time, seen }: Report): boolean => time >= trimmedAt && covers(durable ?? NONE, seen);
    const what = `trimmed its history up to time ${trimmedAt}`;
    for (const [peer, all] of this.#reports) {
      if (all.findLast(isEvidence) === undefined)
        this.#boot.violate("crdt-stability", `${what}, though ${peer} has not reported it with updates durable here`);
    }
    if (trimmedAt > this.#durableTime(step.after))
      this.#boot.violate("crdt-stability", `${what}, though no update of that time is durable here`);
  }

  #flawOf({ time, seen, boots }: Report, { before, after }: Step): string | null {
    const durableTime = this.#durableTime(after);
    if (time > durableTime) return `of the time ${time}, though its durable updates end at time ${durableTime}`;
    if (!covers(seen, seenOf(before))) return `of ${textOf(seen)}, though it contains ${textOf(seenOf(before))}`;
    return covers(this.#knownBoots(), boots) ? null : `of the boots ${textOf(boots)}, though it has not heard them all`;
  }

  #durableTime({ durable }: Status): number {
    const { updates } = this.#boot.shared;
    const newest = (durable ?? NONE).entries.map(({ actor, counter }) => updates.get(nameOf("", actor, counter)));
    return Math.max(0, ...newest.map((update) => update?.time ?? 0));
  }

  #knownBoots(): Counts {
    let boots = raised(NONE, this.#boot.host, this.#boot.incarnation);
    for (const [peer, incarnation] of this.#boot.peerBoots) boots = raised(boots, peer, incarnation);
    return boots;
  }

  #obstacle(durable: Counts, boots: Counts): string | null {
    for (const [peer, all] of this.#reports) {
      const report = all.at(-1);
      if (report === undefined) return `${peer} has not reported`;
      if (!isSame(report.boots, boots))
        return `${peer} reported the boots ${textOf(report.boots)}, not ${textOf(boots)}`;
      if (!covers(durable, report.seen)) return `${peer} reported updates that are not durable here`;
    }
    return null;
  }
}
