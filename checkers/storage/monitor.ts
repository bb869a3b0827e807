/**
 * The monitor of a storage engine. What it checks depends on the disk's condition:
 * - On an undamaged disk, results must match the commit model, and every error must come from a disk error.
 * - After media damage, results must still match the model, but any call may fail.
 * - After an undetectable fault, the only check is that every value returned was once written to its key.
 */
import type { Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import { CommitModel, type ModelOptions } from "./commit-model.ts";
import { showBytes, showKey } from "./describe.ts";
import type { CallRecord, StorageRecords } from "./record.ts";

/**
 * The kinds of disk damage. `log-tail` is media damage to a log, where a damaged end looks like an unfinished write.
 */
export type Damage = "media" | "log-tail" | "undetectable";

export class StorageMonitor implements Monitor<StorageRecords> {
  readonly name = "storage-model";
  readonly violations: Violation[] = [];
  model: CommitModel;
  /** True after an undetectable disk fault, when the commit model can no longer predict the store's contents. */
  hasUndetectableDamage = false;
  #isDamaged = false;
  #judged = 0;
  readonly #options: ModelOptions;
  /** Every value and merge operand that was submitted for a key. */
  readonly #submitted: Map<string, Set<string>> = new Map();

  readonly listens: Listeners<StorageRecords> = {
    "storage-commit": ({ changes }, moment) =>
      this.#note(this.hasUndetectableDamage ? null : this.model.commit(changes), moment),
    "storage-call": (record, moment) => this.#note(this.#call(record), moment),
  };

  constructor(options: ModelOptions) {
    this.#options = options;
    this.model = new CommitModel(options);
  }

  damage(kind: Damage): void {
    this.#isDamaged = true;
    if (kind === "undetectable") this.hasUndetectableDamage = true;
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
      this.hasUndetectableDamage = false;
      this.#isDamaged = false;
    }
    if (record.type === "submit")
      for (const change of record.changes)
        if ("value" in change) this.#valuesOf(change.space, change.key).add(change.value);
    if (record.type === "got" || record.type === "scanned" || record.type === "recovered") this.#judged++;
    return this.hasUndetectableDamage ? this.#invented(record) : this.model.call(record);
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

/** True if the value is one of `parts` or a concatenation of several. No non-empty part may be a prefix of another. */
function isMadeOf(value: string, parts: ReadonlySet<string>): boolean {
  let rest = value;
  while (!parts.has(rest)) {
    const first = [...parts].find((part) => part !== "" && rest.startsWith(part));
    if (first === undefined || first.length === rest.length) return false;
    rest = rest.slice(first.length);
  }
  return true;
}
