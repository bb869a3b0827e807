/**
 * A monitor that compares each member's files with an in-memory store that applies the log once and never restarts.
 * When Raft reports a snapshot, it drops the entries before it, so the durable files must hold exactly the keys and
 * values at that index.
 */
import type { EtcdAppliedRecord, EtcdRecords } from "../../checkers/etcd/record.ts";
import type { Monitor } from "../../checkers/monitor.ts";
import type { RaftRecords } from "../../checkers/raft/record.ts";
import type { Control } from "../../sim/control.ts";
import { imageOfBackup, restoreImage } from "../../systems/etcd/backup.ts";
import { runNow } from "../../systems/etcd/engine.ts";
import { EtcdError } from "../../systems/etcd/errors.ts";
import { isEventKey } from "../../systems/etcd/event-keys.ts";
import { summaryOf } from "../../systems/etcd/images.ts";
import { MemoryEngine } from "../../systems/etcd/memory-engine.ts";
import type { Command } from "../../systems/etcd/messages.ts";
import type { OfflineBackup } from "../../systems/etcd/open/offline-backup.ts";
import { Store } from "../../systems/etcd/store.ts";
import { HEAD, HEAD_KEY, OUTLINES, OWN } from "../../systems/etcd/stored/database.ts";
import { folderOf, STORE_DIRECTORY } from "../../systems/etcd/stored/directory.ts";
import { outlineOf } from "../../systems/etcd/stored/outline.ts";
import { openChecksum } from "../../systems/kit/checksum.ts";
import { decode } from "../../systems/kit/shape.ts";
import { type FileCopy, inspectLsm } from "../../systems/lsm/inspect.ts";
import { markerAt } from "../../systems/raft/stored-state.ts";
import type { EngineEntry } from "../../systems/storage/engine.ts";
import { DiskFindings, differenceOf, type Entries } from "../raft/disk-findings.ts";

type Records = EtcdRecords & RaftRecords & { readonly "etcd.offline-backup": OfflineBackup };
type State = {
  readonly index: number;
  readonly entries: readonly EngineEntry[];
  readonly size: number;
  readonly summary: string;
};

const ALL = { from: "", to: "\xff", limit: Infinity };
const STORE_OPTIONS = { ttlMin: 1, nowUs: () => 0 };

export class EtcdStoredMonitor extends DiskFindings implements Monitor<Records> {
  readonly name = "etcd.stored";
  readonly listens: Monitor<Records>["listens"] = {
    "etcd.applied": (record, { isQuarantined }) => void (isQuarantined || this.#apply(record)),
    "host.up": (host) => void this.#checked.delete(host),
    "etcd.image": ({ index, state, isRestored }, { host }) => {
      if (index === undefined) return;
      if (!this.#checked.has(host)) this.#checked.set(host, 0);
      const { summary } = this.#stateAt(index);
      this.check(host, `has ${state} at entry ${index}`, () => (state === summary ? null : `the log gives ${summary}`));
      if (!isRestored) return;
      this.check(host, `has loaded its store at entry ${index}`, (disk) =>
        currentOf(disk.durableFiles()) === currentOf(disk.visibleFiles())
          ? null
          : "that database is not durably the current one",
      );
    },
    "raft.state": ({ host, snapshotIndex: index, role, term, commit }) => {
      if (role === "leader") this.#commits.set(term, commit);
      if (index <= (this.#checked.get(host) ?? Infinity)) return;
      this.#checked.set(host, index);
      this.check(host, `reports snapshot ${index}`, (disk) => this.#flawOf(disk.durableFiles(), index));
    },
    "etcd.offline-backup": (backup, { host }) => void this.#backups.push({ ...backup, host }),
  };
  readonly #engine = new MemoryEngine();
  readonly #store = new Store(STORE_OPTIONS);
  readonly #states: State[] = [];
  /** For each host, the index of the last snapshot checked in its current boot. Absent while its store is in memory. */
  readonly #checked = new Map<string, number>();
  /** The latest commit index of each term's leader, by term. */
  readonly #commits = new Map<number, number>();
  readonly #backups: (OfflineBackup & { readonly host: string })[] = [];

  constructor(control: Control, firstState: readonly Uint8Array[]) {
    super(control);
    runNow(this.#engine, restoreImage(this.#store, firstState));
    this.#keepState(0);
  }

  /**
   * Checks the offline backups. A backup includes its member's whole log, so it is checked only if that log was
   * eventually committed.
   */
  finish(): void {
    for (const { host, term, index, backup } of this.#backups) {
      if (index > Math.min(this.#commits.get(term) ?? 0, this.#states.at(-1)!.index)) continue;
      this.check(host, `was backed up at entry ${index}`, () => {
        const engine = new MemoryEngine();
        runNow(engine, restoreImage(new Store(STORE_OPTIONS), imageOfBackup(backup)));
        return differenceOf("key", mapOf(engine.range(ALL)), mapOf(this.#stateAt(index).entries));
      });
    }
  }

  #apply({ index, command }: EtcdAppliedRecord): void {
    if (index <= this.#states.at(-1)!.index) return;
    try {
      runNow(this.#engine, this.#store.apply(command as Command));
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
    }
    this.#keepState(index);
  }

  #keepState(index: number): void {
    this.#states.push({
      index,
      entries: this.#engine.range(ALL),
      size: this.#engine.size(),
      summary: summaryOf(this.#store),
    });
  }

  #stateAt(index: number): State {
    return this.#states.findLast((state) => state.index <= index)!; // the first state has index 0
  }

  #flawOf(files: readonly FileCopy[], index: number): string | null {
    const current = currentOf(files);
    if (current === null) return "no database is durably the current one";
    const read = inspectLsm(files, folderOf(current));
    const head = decode(HEAD, read(ALL.from, ALL.to, OWN).get(HEAD_KEY) ?? new Uint8Array(0));
    const stored = markerAt(head.position)?.index ?? 0;
    if (stored !== index) return `its durable store is at entry ${stored}`;
    if (head.journal > 0) return "its journal is still in force, and the next commit would overwrite it";
    const { entries, size } = this.#stateAt(index);
    const events = entries.filter(({ key }) => isEventKey(key));
    if (head.size !== size) return `it records a size of ${head.size} bytes instead of ${size}`;
    if (head.lastEvent < (events.at(-1)?.key ?? "")) return "it has events after the one that it records as the last";
    const outlines = new Map(events.map(({ key, value }) => [key, outlineOf(value)]));
    return (
      differenceOf("stored key", read(ALL.from, ALL.to), mapOf(entries)) ??
      differenceOf("stored outline", read(ALL.from, ALL.to, OUTLINES), outlines)
    );
  }
}

/** Returns the number of the database that the file `current` names, or null if that file does not exist. */
export function currentOf(files: readonly FileCopy[]): number | null {
  const file = files.find(({ path }) => path === `${STORE_DIRECTORY}/current`);
  return file === undefined ? null : openChecksum(file.bytes).u32();
}

function mapOf(entries: readonly EngineEntry[]): Entries {
  return new Map(entries.map(({ key, value }) => [key, value]));
}
