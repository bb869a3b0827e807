/**
 * Adapts an open LSM tree to the Driver interface of scenarios/storage. It also makes the checks that depend on which
 * calls are in flight.
 */
import type { QuietRecord } from "../../checkers/lsm/files-monitor.ts";
import type { Change } from "../../checkers/storage/record.ts";
import type { Host, Timer } from "../../sim/host.ts";
import { openLsmParts } from "../../systems/lsm/lsm.ts";
import type { Lsm, LsmWrite } from "../../systems/lsm/types.ts";
import { type Cursor, type KeyRange, StorageError } from "../../systems/storage/store.ts";
import type { Calls } from "../storage/calls.ts";
import type { Action, Driver, Reader } from "../storage/engine.ts";
import { checkCheckpoint, type LsmAction, readSnapshot } from "./actions.ts";
import { FAMILIES, readerOf, withModelledCommits, writeOf } from "./families.ts";
import { Level0Bound } from "./level0-bound.ts";
import { AFTER_CLOSE, checkRefusal, REFUSALS } from "./refusals.ts";
import { type LsmSettings, optionsOf } from "./settings.ts";
import { DiskTap } from "./tap.ts";

/** After this long without a write, the application compacts the store. */
const IDLE_US = 600_000;

export async function openDriver(host: Host, directory: string, settings: LsmSettings): Promise<Driver> {
  const tap = new DiskTap(host, directory);
  const { db: lsm } = await openLsmParts(withModelledCommits(host, tap.disk), directory, optionsOf(settings), {});
  host.always(lsm.familyNames().join() === Object.keys(FAMILIES).join(), "families-are-as-declared");
  return new LsmDriver(host, directory, settings, tap, lsm);
}

class LsmDriver implements Driver {
  readonly #host: Host;
  readonly #directory: string;
  readonly #tap: DiskTap;
  readonly #lsm: Lsm;
  readonly #reader: Reader;
  readonly #level0: Level0Bound;
  #idle: Timer;
  #callsInFlight = 0;
  /**
   * The sequence number of the last submitted change. `#written` is that of the last change whose write has resolved.
   */
  #submitted: number;
  #written: number;
  #hasStopped = false;

  constructor(host: Host, directory: string, settings: LsmSettings, tap: DiskTap, lsm: Lsm) {
    this.#host = host;
    this.#directory = directory;
    this.#tap = tap;
    this.#lsm = lsm;
    this.#reader = readerOf(lsm);
    this.#level0 = new Level0Bound(3 * settings.level0Tables, lsm.statistics().levels[0]!.tables, tap.fullDiskErrors);
    this.#idle = this.#compactLater();
    this.#submitted = this.#written = tap.flushedSequence;
  }

  get(space: string, key: string): Promise<string | null> {
    return this.#counted(this.#reader.get(space, key));
  }

  iterator(space: string, range: KeyRange): Cursor {
    const cursor = this.#reader.iterator(space, range);
    this.#callsInFlight += 1;
    const close = (): void => {
      this.#callsInFlight -= 1;
      cursor.close();
    };
    return { ...cursor, close };
  }

  async write(changes: readonly Change[], isSynced: boolean): Promise<void> {
    this.#audit();
    this.#idle.cancel();
    this.#idle = this.#compactLater();
    const sequence = (this.#submitted += changes.length);
    const hadStopped = this.#hasStopped;
    const writes = changes.map(writeOf);
    const writing = this.#counted(submit(this.#lsm, writes, isSynced));
    for (const write of writes)
      for (const field of Object.values(write)) if (field instanceof Uint8Array) field.fill(0x3f);
    try {
      await writing;
    } catch (error) {
      this.#hasStopped ||= error instanceof StorageError && error.code === "IO_ERROR";
      throw error;
    }
    this.#host.always(!hadStopped, "a-failed-write-stops-writes");
    this.#written = Math.max(this.#written, sequence);
    if (isSynced) this.#tap.report({ event: "Acknowledge", args: [sequence] });
  }

  flush(): Promise<void> {
    return this.#madeDurable(this.#lsm.flush());
  }

  async close(): Promise<void> {
    this.#idle.cancel();
    await this.#madeDurable(this.#lsm.close());
    this.#host.always(this.#tap.openFiles === 0, "close-releases-all-files");
    for (const refusal of AFTER_CLOSE) await checkRefusal(refusal, this.#lsm, this.#host);
  }

  perform(given: Action, calls: Calls): Promise<void> {
    const action = given as LsmAction;
    const lsm = this.#lsm;
    if (action.do === "refusal") return this.#counted(checkRefusal(REFUSALS[action.number]!, lsm, this.#host));
    if (action.do === "snapshot") return this.#counted(readSnapshot(lsm, action, calls));
    return this.#counted(action.do === "compact" ? lsm.compact() : checkCheckpoint(lsm, action.name, calls));
  }

  async #madeDurable(call: Promise<void>): Promise<void> {
    const sequence = this.#written;
    await this.#counted(call);
    this.#tap.report({ event: "Acknowledge", args: [sequence] });
  }

  async #counted<T>(call: Promise<T>): Promise<T> {
    this.#callsInFlight += 1;
    try {
      return await call;
    } finally {
      this.#callsInFlight -= 1;
    }
  }

  #audit(): void {
    const statistics = this.#lsm.statistics();
    const isLevel0Bounded = this.#level0.admits(statistics.levels[0]!.tables, this.#tap.fullDiskErrors);
    this.#host.always(isLevel0Bounded && statistics.memtables <= 3, "stalls-bound-the-backlog");
    if (this.#callsInFlight > 0 || statistics.isBusy || statistics.hasStopped) return;
    const { openFiles } = this.#tap;
    const record: QuietRecord = {
      directory: this.#directory,
      statistics,
      sizeOnDisk: this.#lsm.sizeOnDisk(),
      openFiles,
    };
    this.#host.observe("lsm-quiet", () => record);
  }

  /**
   * Starts a timer that compacts the store after `IDLE_US`. If the compaction fails, the program exits; if the error is
   * permanent, the next boot hits it again and reports it.
   */
  #compactLater(): Timer {
    return this.#host.timers.after(IDLE_US, async () => {
      try {
        await this.#counted(this.#lsm.compact());
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        if (error.code !== "CLOSED") this.#host.exit(error.message);
      }
    });
  }
}

/**
 * Writes a batch. A batch of one change uses the family's own method (`put`, `merge`, ...), so that those are tested
 * too.
 */
function submit(lsm: Lsm, writes: readonly LsmWrite[], sync: boolean): Promise<void> {
  if (writes.length !== 1) return lsm.write(writes, { sync });
  const [write] = writes as [LsmWrite];
  const family = lsm.family(write.family!);
  const options = sync ? { sync } : undefined;
  if (write.type === "merge") return family.merge(write.key, write.value, options);
  if (write.type === "delete-range") return family.deleteRange(write.key, write.end, options);
  return write.value === null ? family.delete(write.key, options) : family.put(write.key, write.value, options);
}
