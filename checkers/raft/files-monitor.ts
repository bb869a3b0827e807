/**
 * Inspects a Raft node's files at boot and after each new snapshot. The snapshot must be durable, since the node
 * discards the entries that it covers. Obsolete files are not checked here: they show up when costs are compared with a
 * baseline.
 */
import { EXTENT_NAME, segmentOf } from "../../systems/raft/recovery.ts";
import { snapshotIndexOf } from "../../systems/raft/snapshot-file.ts";
import type { DiskView } from "../disk-view.ts";
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftRecords, RaftTurnRecord } from "./record.ts";

type InspectedDisk = Pick<DiskView, "hasLastingHarm" | "fileSizes">;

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

  constructor(diskOf: (host: string) => InspectedDisk) {
    this.#diskOf = diskOf;
  }

  #observe({ input, after }: RaftTurnRecord, host: string): void {
    if (input.kind !== "boot" && input.kind !== "snapshot-taken" && input.kind !== "snapshot-installed") return;
    const disk = this.#diskOf(host);
    const flaw = disk.hasLastingHarm ? null : flawOf(disk, after.snapshotIndex);
    if (flaw === null || this.violations.length >= VIOLATIONS_MAX) return;
    this.violations.push({ host, message: `${host} reports snapshot ${after.snapshotIndex}, but ${flaw}.` });
  }
}

function flawOf(disk: InspectedDisk, index: number): string | null {
  const all = disk.fileSizes().map((file) => ({ ...file, name: file.path.slice(file.path.lastIndexOf("/") + 1) }));
  // Consider only the log's folder, because a state machine that is stored on disk has its own files in another folder.
  const folder = all.find(({ name }) => name === EXTENT_NAME)?.path.slice(0, -EXTENT_NAME.length) ?? "";
  const files = all.filter(({ path }) => path.startsWith(folder));
  const snapshot = files.find(({ name }) => snapshotIndexOf(name) === index);
  if (index > 0 && (snapshot === undefined || snapshot.durableBytes < snapshot.bytes)) return "its file is not durable";
  return files.some(({ name }) => segmentOf(name) !== null) ? null : "it has no log";
}
