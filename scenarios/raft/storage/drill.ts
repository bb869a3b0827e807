/**
 * A drill runs Raft's recovery on damaged copies of a node's files. Fault plans damage a disk only a few times in a
 * run, and a restart seldom follows in time. A drill tries several kinds and places of damage at once.
 *
 * Recovery may refuse a damaged disk, but must never return less than was acknowledged. It must accept any state that a
 * single interrupted write can leave. If the end of the log is intact, a peer's snapshot must be enough to repair the
 * rest.
 */
import type { Host } from "../../../sim/host.ts";
import { readDurableLog } from "../../../systems/raft/durable-log.ts";
import { EXTENT_NAME, recover, segmentOf, UntrustedDiskError } from "../../../systems/raft/recovery.ts";
import { complete, salvage } from "../../../systems/raft/salvage.ts";
import { BLOCK_BYTES, endOfBatch, SLOT_BYTES, SLOT_STRIDE } from "../../../systems/raft/wal-format.ts";
import { DAMAGE_IN_PLACE, DAMAGE_OF_LENGTH, type Damage, damaged, type Files, readingFrom } from "./damage.ts";
import { lastIndexOf, type Stored, snapshotAt, termIn, textOf, withSnapshot } from "./model.ts";

const TRIALS = 8;
const DIRECTORY = "/copy";

export type Drill = {
  readonly files: Files;
  /** The expected state, including every batch that was written. */
  readonly written: Stored;
  /**
   * The state that recovery must not lose. It omits the last batch if that batch's sync is not recorded on disk yet.
   * Otherwise it is the same object as `written`.
   */
  readonly acknowledged: Stored;
  /** True if the most recent storage operation wrote a batch, so that damage to that batch looks like a torn write. */
  readonly isMidWrite: boolean;
};

/**
 * One recovery from damaged files. `must` is the minimum acceptable outcome: "recover", "repair" (recovery or a repair
 * from a peer's snapshot), or null (a refusal is acceptable too).
 */
type Trial = { readonly damages: readonly Damage[]; readonly must: "recover" | "repair" | null };

export async function runDrill(host: Host, drill: Drill): Promise<void> {
  checkDurableView(host, drill);
  await runTrial(host, drill, { damages: [], must: "recover" });
  for (let i = 0; i < TRIALS; i++) await runTrial(host, drill, drawTrial(host, drill));
}

function drawTrial({ random }: Host, { files, written, acknowledged, isMidWrite }: Drill): Trial {
  const names = [...files.keys()];
  const newest = names.findLast((name) => segmentOf(name) !== null)!; // A log always has a segment.
  const bytes = files.get(newest)!;
  let lastBatch = 0;
  for (let at: number | null = 0; at !== null && at < bytes.length; at = endOfBatch(bytes, segmentOf(newest)!, at))
    lastBatch = at;
  const anyKind = (): Damage["kind"] => random.pick([...DAMAGE_IN_PLACE, ...DAMAGE_OF_LENGTH]);
  const slot: Damage = {
    kind: "flip",
    name: EXTENT_NAME,
    offset: SLOT_STRIDE * random.below(2) + random.below(SLOT_BYTES),
  };
  const tail = { name: newest, offset: random.between(lastBatch, bytes.length - 1) };
  switch (random.below(8)) {
    case 0:
      return { damages: [slot], must: "recover" };
    case 1:
      return { damages: [slot, { ...tail, kind: random.pick(DAMAGE_IN_PLACE) }], must: null };
    case 2:
      return {
        damages: [{ ...tail, kind: random.pick([...DAMAGE_IN_PLACE, "cut"]) }],
        must: isMidWrite ? "recover" : null,
      };
    default: {
      const name = random.pick([...names, newest]);
      // Aim at the first bytes of a block, where the headers are. Most of the rest is padding.
      const { length } = files.get(name)!;
      const offset = Math.min(
        length - 1,
        BLOCK_BYTES * random.below(Math.ceil(length / BLOCK_BYTES)) + random.below(80),
      );
      // Do not truncate or delete the newest segment while its last batch is the only record that earlier batches were
      // synced. Recovery could not detect that loss.
      const kind = name === newest && written !== acknowledged ? random.pick(DAMAGE_IN_PLACE) : anyKind();
      const isEndHit = name === newest && (offset >= lastBatch || kind === "cut" || kind === "delete");
      return { damages: [{ kind, name, offset }], must: isEndHit || name === EXTENT_NAME ? null : "repair" };
    }
  }
}

async function runTrial(host: Host, drill: Drill, { damages, must }: Trial): Promise<void> {
  const { written, acknowledged } = drill;
  const files = damages.reduce((each, damage) => damaged(host.random, each, damage), drill.files);
  const copy = readingFrom(host, files);
  const names = [...files.keys()];
  const allowed = (damages.length === 0 ? [written] : [written, acknowledged]).map(textOf);
  try {
    const found = textOf(await recover(copy, DIRECTORY, names));
    host.always(allowed.includes(found), "storage.keeps-acknowledged", () => ({ damages, found, allowed }));
    return;
  } catch (error) {
    if (!(error instanceof UntrustedDiskError)) throw error;
    host.always(must !== "recover", "storage.accepts-torn-write", () => ({ damages, refusal: error.message }));
  }
  const left = await salvage(copy, DIRECTORY, names);
  host.always(left !== null || must !== "repair", "storage.repairs", () => ({ damages }));
  if (left === null) return;
  // Simulate the snapshot of a peer that has committed this log, or a longer log from a later leader.
  const index = Math.max(left.indexMin, written.snapshot.index) + host.random.below(2);
  const ownTerm = termIn(written, index);
  const term = written.hardState.term + (ownTerm === undefined ? 1 : host.random.below(2));
  const snapshot = snapshotAt(index, ownTerm ?? term);
  const { hardState, ...rest } = withSnapshot(written, snapshot);
  const expected = textOf({ ...rest, hardState: term > hardState.term ? { ...hardState, term, vote: 0 } : hardState });
  const found = textOf(complete(left, { snapshot, term }));
  host.always(found === expected, "storage.repairs", () => ({ damages, found, expected }));
}

/** Checks that `readDurableLog`, with which monitors read a disk, returns exactly the acknowledged state. */
function checkDurableView(host: Host, { files, acknowledged }: Drill): void {
  const log = readDurableLog([...files].map(([name, bytes]) => ({ path: `${DIRECTORY}/${name}`, bytes })));
  const isRight =
    log.snapshotIndex === acknowledged.snapshot.index &&
    acknowledged.entries.every(
      ({ index, term, checksum }) => log.at(index)?.term === term && log.at(index)?.hash === checksum,
    ) &&
    (acknowledged.entries.length === 0 || log.at(lastIndexOf(acknowledged) + 1) === undefined);
  host.always(isRight, "storage.durable-view", () => ({ acknowledged: textOf(acknowledged) }));
}
