/**
 * Inspects a node's files whenever it reports a new snapshot. The snapshot must be durable, since the node discards
 * the entries that it covers. By design, nothing obsolete remains, and the segments of the log keep to their size.
 */
import { EXTENT_NAME, segmentOf } from "../../systems/raft/recovery.ts";
import { snapshotIndexOf } from "../../systems/raft/snapshot-file.ts";
import { decodeBatch, endOfBatch } from "../../systems/raft/wal-format.ts";
import { addViolation, designRule } from "../design-rule.ts";
import type { DiskView } from "../disk-view.ts";
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftRecords, RaftTurnRecord } from "./record.ts";

type InspectedDisk = Pick<DiskView, "hasLastingHarm" | "fileSizes" | "durableFiles">;
type Flaw = readonly [what: string, designRule?: Error];

const VIOLATIONS_MAX = 50;

export class RaftFilesMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.files";
  readonly listens: Listeners<RaftRecords> = {
    "raft.turn": (record, { host, isQuarantined }) => {
      if (!isQuarantined) this.#observe(record, host);
    },
  };
  readonly violations: Violation[] = [];
  readonly #diskOf: (host: string) => InspectedDisk;
  #segmentBytes = 0;

  constructor(diskOf: (host: string) => InspectedDisk) {
    this.#diskOf = diskOf;
  }

  #observe({ input, after }: RaftTurnRecord, host: string): void {
    if (input.kind === "boot") this.#segmentBytes = input.options.segmentBytes;
    else if (input.kind !== "snapshot-taken" && input.kind !== "snapshot-installed") return;
    const disk = this.#diskOf(host);
    const flaw = disk.hasLastingHarm ? null : this.#flawOf(disk, after.snapshotIndex);
    if (flaw === null) return;
    const message = `${host} reports snapshot ${after.snapshotIndex}, but ${flaw[0]}.`;
    addViolation(this.violations, { host, message, designRule: flaw[1] }, VIOLATIONS_MAX);
  }

  #flawOf(disk: InspectedDisk, index: number): Flaw | null {
    const all = disk.fileSizes().map((file) => ({ ...file, name: file.path.slice(file.path.lastIndexOf("/") + 1) }));
    // A state machine on disk has files of its own, in another folder.
    const folder = all.find(({ name }) => name === EXTENT_NAME)?.path.slice(0, -EXTENT_NAME.length) ?? "";
    const files = all.filter(({ path }) => path.startsWith(folder));
    const snapshot = files.find(({ name }) => snapshotIndexOf(name) === index);
    if (index > 0 && (snapshot === undefined || snapshot.durableBytes < snapshot.bytes))
      return ["its file is not durable"];
    const leftover = files.find(({ name }) => name.endsWith(".tmp") || (snapshotIndexOf(name) ?? index) !== index);
    if (leftover !== undefined) return [`it keeps ${leftover.path}`, designRule()];
    const segments = files.filter(({ name }) => segmentOf(name) !== null);
    const short = segments.slice(0, -1).find(({ bytes }) => bytes < this.#segmentBytes);
    if (short !== undefined) return [`it closed ${short.path} at ${short.bytes} bytes`, designRule()];
    const [oldest, next] = segments;
    const newest = segments.at(-1);
    if (oldest === undefined || newest === undefined) return ["it has no log"];
    const durable = disk.durableFiles();
    const read = (path: string): Uint8Array => durable.find((file) => file.path === path)?.bytes ?? new Uint8Array(0);
    const first = next === undefined ? null : decodeBatch(read(next.path), 0);
    if (first !== null && first.batch.lastIndexBefore <= index)
      return [`it keeps ${oldest.path}, which that covers`, designRule()];
    if (newest.bytes <= this.#segmentBytes) return null;
    const bytes = read(newest.path);
    for (
      let at: number | null = 0;
      at !== null && at < bytes.length;
      at = endOfBatch(bytes, segmentOf(newest.name)!, at)
    )
      if (at >= this.#segmentBytes) return [`it appended to ${newest.path} at offset ${at}`, designRule()];
    return null;
  }
}
