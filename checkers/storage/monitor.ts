/**
 * The monitor of a storage engine. It demands as much as the disk allows: on a sound disk the whole commit model and no
 * error without a cause; after media damage the model, or errors; after undetectable faults only that no value is invented.
 */
import type { Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import { CommitModel, type ModelOptions } from "./commit-model.ts";
import { showBytes, showKey } from "./describe.ts";
import type { CallRecord, StorageRecords } from "./record.ts";

/** `log-tail` is media damage in a file whose damaged end cannot be told from an unfinished write. */
export type Damage = "media" | "log-tail" | "undetectable";

export class StorageMonitor implements Monitor<StorageRecords> {
  readonly name = "storage-model";
  readonly violations: Violation[] = [];
  model: CommitModel;
  /** The disk has broken its promises, so the model does not know what the store holds. */
  isBlind = false;
  #isDamaged = false;
  #judged = 0;
  readonly #options: ModelOptions;
  /** Every value and merge operand that was submitted for a key. */
  readonly #submitted: Map<string, Set<string>> = new Map();

  readonly listens: Listeners<StorageRecords> = {
    "storage-commit": ({ changes }, moment) => this.#note(this.isBlind ? null : this.model.commit(changes), moment),
    "storage-call": (record, moment) => this.#note(this.#call(record), moment),
  };

  constructor(options: ModelOptions) {
    this.#options = options;
    this.model = new CommitModel(options);
  }

  damage(kind: Damage): void {
    this.#isDamaged = true;
    if (kind === "undetectable") this.isBlind = true;
    if (kind === "log-tail") this.model.waiveDurability();
  }

  judged(): number {
    return this.#judged;
  }

  idle(): string | null {
    return this.#judged === 0 ? "the store returned nothing" : null;
  }

  #note(violation: Violation | null, { host, timeUs }: Moment): void {
    if (violation !== null) this.violations.push({ ...violation, host, timeUs });
  }

  #call(record: CallRecord): Violation | null {
    if (record.type === "error") {
      if (this.#isDamaged || (record.code === "IO_ERROR" && record.isFromDisk)) return null;
      return { property: "errors-have-a-cause", message: `${record.code} on a sound disk: ${record.message}` };
    }
    if (record.type === "tampered") this.damage("media");
    if (record.type === "replaced") {
      this.model = new CommitModel(this.#options);
      this.isBlind = false;
      this.#isDamaged = false;
    }
    if (record.type === "submit")
      for (const change of record.changes)
        if ("value" in change) this.#valuesOf(change.space, change.key).add(change.value);
    if (record.type === "got" || record.type === "scanned" || record.type === "recovered") this.#judged++;
    return this.isBlind ? this.#invented(record) : this.model.call(record);
  }

  #invented(record: CallRecord): Violation | null {
    const found: (readonly [string, readonly (readonly [string, string])[]])[] = [];
    if (record.type === "got" && record.value !== null) found.push([record.space, [[record.key, record.value]]]);
    if (record.type === "scanned") found.push([record.space, record.entries]);
    if (record.type === "recovered") found.push(...Object.entries(record.contents));
    for (const [space, entries] of found)
      for (const [key, value] of entries) {
        if (isMadeOf(value, this.#valuesOf(space, key))) continue;
        const message = `${showKey({ space, key })} holds ${showBytes(value)}, which nobody wrote there.`;
        return { property: "no-invented-value", message };
      }
    return null;
  }

  #valuesOf(space: string, key: string): Set<string> {
    const name = `${space}\0${key}`;
    if (!this.#submitted.has(name)) this.#submitted.set(name, new Set());
    return this.#submitted.get(name)!;
  }
}

/** Whether the value is one of the parts, or several merged. No part may begin with another that is not empty. */
function isMadeOf(value: string, parts: ReadonlySet<string>): boolean {
  let rest = value;
  while (!parts.has(rest)) {
    const first = [...parts].find((part) => part !== "" && rest.startsWith(part));
    if (first === undefined || first.length === rest.length) return false;
    rest = rest.slice(first.length);
  }
  return true;
}
