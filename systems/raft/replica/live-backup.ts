/**
 * Takes the backup of a running member. Like a snapshot, it is encoded in slices, between which the member handles
 * other events.
 */
import type { Host } from "../../../sim/host.ts";
import { ByteWriter } from "../../kit/bytes.ts";
import { Chunks } from "../chunks.ts";
import { PIECE_BYTES } from "../pieces.ts";
import { inSlices } from "../slices.ts";
import { backupPieces, type ReplicaBackup } from "./backup.ts";
import type { Member } from "./member.ts";

type Source = Pick<Member<unknown, unknown>, "calls" | "node" | "status"> & {
  readonly machine: Pick<Member<unknown, unknown>["machine"], "backup" | "appliesDuringSnapshot" | "holds">;
};

export type BackupSink = {
  /** Takes the next bytes of the backup. A handler declared as `sync` may call it. */
  add(bytes: Uint8Array): void;
  /** Called after each slice but the last. The backup waits for it, and ends if it rejects. */
  flush?(): Promise<void>;
};

/** Passes a backup of the state that a linearizable read sees to `sink`, and resolves with its position in the log. */
export async function streamBackup(
  host: Host,
  member: Source,
  sink: BackupSink,
): Promise<Omit<ReplicaBackup, "bytes">> {
  const { calls, machine } = member;
  let addSlice: () => boolean;
  let hasMore = false;
  let isHolding = false;
  try {
    const position = await calls.read(() => {
      const { applied: index, appliedTerm: term } = member.node!;
      addSlice = sliceBySlice(backupPieces(machine.backup()), (part) => sink.add(part));
      hasMore = addSlice();
      // The further slices are encoded from the live state, unless its codec has isolated it. No command may change it.
      isHolding = hasMore && !machine.appliesDuringSnapshot;
      if (isHolding) machine.holds += 1;
      return { group: member.status().group, term, index };
    });
    for (; hasMore; hasMore = addSlice!()) {
      await sink.flush?.();
      await host.timers.sleep(0);
    }
    return position;
  } finally {
    if (isHolding) {
      machine.holds -= 1;
      member.node?.resume();
    }
  }
}

/** Resolves with a whole backup of the state that a linearizable read sees. */
export async function takeBackup(host: Host, member: Source): Promise<ReplicaBackup> {
  const parts: Uint8Array[] = [];
  const position = await streamBackup(host, member, { add: (part) => parts.push(part) });
  const writer = new ByteWriter(new Chunks(parts).length);
  const copySlice = sliceBySlice(parts.values(), (part) => writer.raw(part));
  while (copySlice()) await host.timers.sleep(0);
  return { bytes: writer.finish(), ...position };
}

/** Returns a function that passes the next slice of the pieces to `take`, and returns false once all are done. */
function sliceBySlice(pieces: Iterator<Uint8Array>, take: (part: Uint8Array) => void): () => boolean {
  const parts = inSlices(() => pieces.next().value ?? null, PIECE_BYTES.value);
  return () => {
    let step = parts.next();
    for (; step.done !== true && step.value !== null; step = parts.next()) take(step.value);
    return step.done !== true;
  };
}
