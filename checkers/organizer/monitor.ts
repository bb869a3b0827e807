/**
 * Monitor of the organizer (a notes app that syncs between devices). It checks every view that a device shows, and that
 * no change is lost once a device has shown it as saved.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { Counts, Intent, OrganizerRecords, View } from "./record.ts";
import { checkView, includes } from "./view.ts";

export class OrganizerMonitor implements Monitor<OrganizerRecords> {
  readonly name = "organizer";
  readonly violations: Violation[] = [];
  readonly listens: Monitor<OrganizerRecords>["listens"] = {
    "organizer-intent": (intent, moment) => this.#intend(intent, moment),
    "organizer-view": (view, moment) => this.#view(view, moment),
    "organizer-saved": (have, { host }) => this.#noteSaved(host, have),
    "organizer-synced": ({ peer, have }, moment) => this.#synced(peer, have, moment),
    "host.up": (host) => void this.#savedAtBoot.set(host, new Map(this.#saved)),
  };
  readonly #isDamaged: (host: string) => boolean;
  readonly #intents: Intent[] = [];
  /** For each device, the changes that were shown as saved on it, which it must never lose. */
  readonly #saved: Map<string, Counts> = new Map();
  readonly #savedAtBoot: Map<string, ReadonlyMap<string, Counts>> = new Map();
  readonly #latest: Map<string, Counts> = new Map();
  /** The notes (as JSON) of the first view seen for each set of changes. Later views of the same set must match. */
  readonly #firstViews: Map<string, string> = new Map();

  /**
   * `isDamaged` returns true if a device's disk is damaged. Such a device may lose saved changes, but its views must
   * still be correct.
   */
  constructor(isDamaged: (host: string) => boolean) {
    this.#isDamaged = isDamaged;
  }

  judged(): number {
    return this.#firstViews.size;
  }

  #intend(intent: Intent, moment: Moment): void {
    const isTaken = this.#intents.some(
      ({ actor, sequence, seen }) => actor === intent.actor && sequence === intent.sequence && seen !== intent.seen,
    );
    if (isTaken) this.#report(moment, "unique-changes", `change ${intent.sequence} of ${intent.actor} was made twice.`);
    this.#intents.push(intent);
  }

  #view(view: View, moment: Moment): void {
    this.#latest.set(moment.host, view.have);
    this.#requireChanges(moment, moment.host, view.have, this.#saved.get(moment.host), "saved-edits-survive");
    const key = keyOf(view.have);
    const notes = JSON.stringify(view.notes);
    const first = this.#firstViews.get(key);
    if (first === undefined) {
      this.#firstViews.set(key, notes);
      const violation = checkView(view, this.#intents);
      if (violation !== null) this.#report(moment, violation.property!, violation.message);
    } else if (first !== notes)
      this.#report(moment, "same-changes-same-notes", "it shows other notes than an earlier view of the same changes.");
  }

  #synced(peer: string, have: Counts, moment: Moment): void {
    this.#noteSaved(peer, have);
    this.#requireChanges(moment, peer, this.#latest.get(peer) ?? new Map(), have, "synced-means-synced");
    if (this.#isDamaged(peer)) return;
    this.#requireChanges(
      moment,
      moment.host,
      have,
      this.#savedAtBoot.get(moment.host)?.get(peer),
      "synced-means-synced",
    );
  }

  #noteSaved(host: string, have: Counts): void {
    const saved = new Map(this.#saved.get(host));
    for (const [actor, count] of have) saved.set(actor, Math.max(count, saved.get(actor) ?? 0));
    this.#saved.set(host, saved);
  }

  #requireChanges(moment: Moment, host: string, have: Counts, saved: Counts | undefined, property: string): void {
    const missing = [...(saved ?? [])].find(([actor, sequence]) => !includes(have, { actor, sequence }));
    if (missing !== undefined && !this.#isDamaged(host))
      this.#report(moment, property, `${host} lacks change ${missing[1]} of ${missing[0]}, which was shown as saved.`);
  }

  #report({ host, timeUs }: Moment, property: string, message: string): void {
    this.violations.push({ property, message, host, timeUs });
  }
}

/** Returns a string that identifies a set of changes: equal sets give equal strings. */
export function keyOf(have: Counts): string {
  return [...have]
    .map(([actor, count]) => `${actor}:${count}`)
    .sort()
    .join();
}
