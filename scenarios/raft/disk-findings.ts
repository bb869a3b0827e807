/** Shared code of the monitors that read a state machine's keys and values from the simulated disk. */
import type { Violation } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import type { HostDisk } from "../../sim/disk/host-disk.ts";
import { type Bytes, bytesOfArray } from "../../systems/kit/byte-string.ts";
import { DecodeError } from "../../systems/kit/decode-error.ts";
import { StorageError } from "../../systems/storage/store.ts";

export type Entries = ReadonlyMap<Bytes, Uint8Array>;

export class DiskFindings {
  readonly violations: Violation[] = [];
  protected readonly control: Control;
  #count = 0;

  constructor(control: Control) {
    this.control = control;
  }

  judged(): number {
    return this.#count;
  }

  /**
   * Runs `flawOf` on the host's disk, and reports a flaw as the violation "<host> <claim>, but <flaw>". Skips a disk
   * that a fault has damaged.
   */
  protected check(host: string, claim: string, flawOf: (disk: HostDisk) => string | null): void {
    const { disk } = this.control.host(host);
    if (disk.hasLastingHarm || this.control.quarantined.has(host)) return;
    this.#count++;
    let flaw: string | null;
    try {
      flaw = flawOf(disk);
    } catch (error) {
      if (!(error instanceof StorageError || error instanceof DecodeError)) throw error;
      flaw = `its files cannot be read (${error.message})`;
    }
    if (flaw !== null) this.violations.push({ host, message: `${host} ${claim}, but ${flaw}.` });
  }
}

/**
 * Describes the first difference between the found and the expected entries, or returns null if they are equal. `what`
 * is the word for an entry in that description.
 */
export function differenceOf(what: string, found: Entries, expected: Entries): string | null {
  const nameOf = (key: Bytes): string => `the ${what} ${JSON.stringify(key)}`;
  for (const [key, value] of expected) {
    const own = found.get(key);
    if (own === undefined) return `${nameOf(key)} is missing`;
    let at = 0;
    while (at < value.length && own[at] === value[at]) at++;
    if (at === value.length && at === own.length) continue;
    const show = (bytes: Uint8Array): string => JSON.stringify(bytesOfArray(bytes.subarray(at, at + 24)));
    return `${nameOf(key)} has ${show(own)} at byte ${at}, instead of ${show(value)}`;
  }
  for (const key of found.keys()) if (!expected.has(key)) return `${nameOf(key)} should not exist`;
  return null;
}
