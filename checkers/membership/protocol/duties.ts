/** What a node has to do within a bound. Bounds count on its own clock, and begin again after a pause. */

/** Timers round to microseconds, and some bounds span several timers. */
export const SLACK_US = 50;

/** The time that work on the disk may take once faults have ended. */
const DISK_US = 2_000_000;

type Duty = { readonly key: string; dueUs: number; readonly withinUs: number; readonly needsDisk: boolean };

/** The duties of one boot. */
export class Agenda {
  nowUs = 0;
  isCalm = false;
  /** The factor by which a timer may differ from today's, as it does with another jitter. */
  slack = 1;
  /** No duty is due before this. */
  earliestUs: number = Number.POSITIVE_INFINITY;
  readonly lists: Duties[] = [];
  /** The same as `earliestUs`, for each list. */
  readonly boundsUs: number[] = [];

  /** Reports and drops the overdue duties. */
  check(): void {
    if (this.nowUs <= this.earliestUs + SLACK_US) return;
    this.earliestUs = Number.POSITIVE_INFINITY;
    for (let i = 0; i < this.lists.length; i++) {
      if (this.nowUs > this.boundsUs[i]! + SLACK_US) this.boundsUs[i] = this.#checkList(this.lists[i]!);
      this.earliestUs = Math.min(this.earliestUs, this.boundsUs[i]!);
    }
  }

  /** Returns the earliest deadline that is left. */
  #checkList({ open, onMissed }: Duties): number {
    let earliestUs = Number.POSITIVE_INFINITY;
    for (const duty of open.values()) {
      if (this.nowUs <= duty.dueUs + SLACK_US) earliestUs = Math.min(earliestUs, duty.dueUs);
      else {
        open.delete(duty.key);
        onMissed(duty.key, duty.withinUs);
      }
    }
    return earliestUs;
  }

  resumed(): void {
    for (const { open } of this.lists)
      for (const duty of open.values()) duty.dueUs = Math.max(duty.dueUs, this.nowUs + duty.withinUs);
  }

  /** Faults have ended, so the disk works. */
  calm(): void {
    this.isCalm = true;
    for (const { open } of this.lists)
      for (const duty of open.values()) if (duty.needsDisk) duty.dueUs = this.nowUs + duty.withinUs;
    this.earliestUs = Math.min(this.earliestUs, this.nowUs + DISK_US);
    this.boundsUs.fill(this.earliestUs);
  }
}

/** Duties of one kind, by key. */
export class Duties {
  readonly open: Map<string, Duty> = new Map();
  readonly onMissed: (key: string, withinUs: number) => void;
  readonly #agenda: Agenda;
  readonly #index: number;

  constructor(agenda: Agenda, onMissed: (key: string, withinUs: number) => void) {
    this.#agenda = agenda;
    this.onMissed = onMissed;
    this.#index = agenda.lists.push(this) - 1;
    agenda.boundsUs.push(Number.POSITIVE_INFINITY);
  }

  /** An earlier deadline for the same key stays. */
  owe(usualUs: number, key = ""): void {
    const withinUs = usualUs * this.#agenda.slack;
    this.#add({ key, dueUs: this.#agenda.nowUs + withinUs, withinUs, needsDisk: false });
  }

  /** Replaces the deadline. */
  renew(withinUs: number, key = ""): void {
    this.open.delete(key);
    this.owe(withinUs, key);
  }

  /** A duty that waits for the disk has no deadline until faults have ended. */
  oweAfterDisk(key = ""): void {
    const { isCalm, nowUs } = this.#agenda;
    this.#add({ key, dueUs: isCalm ? nowUs + DISK_US : Number.POSITIVE_INFINITY, withinUs: DISK_US, needsDisk: true });
  }

  /** The duty is done or void. Returns whether it was open. */
  settle(key = ""): boolean {
    return this.open.delete(key);
  }

  #add(duty: Duty): void {
    const known = this.open.get(duty.key);
    if (known !== undefined && known.dueUs <= duty.dueUs) return;
    this.open.set(duty.key, duty);
    const { boundsUs } = this.#agenda;
    boundsUs[this.#index] = Math.min(boundsUs[this.#index]!, duty.dueUs);
    this.#agenda.earliestUs = Math.min(this.#agenda.earliestUs, duty.dueUs);
  }
}

/** How soon a rate-limited announcement is due: at once while the burst lasts, and otherwise after one interval. */
export function pacing(burst: number, everyUs: number): (nowUs: number) => number {
  const recent: number[] = [];
  return (nowUs) => {
    while (recent.length > burst || (recent[0] ?? nowUs) < nowUs - (burst + 1) * everyUs) recent.shift();
    recent.push(nowUs);
    return recent.length <= burst ? 0 : everyUs;
  };
}
