/**
 * Varies the pace of a workload, with stretches of time in which clients do little or only read. These expose bugs that
 * a busy log hides.
 *
 * Under steady writes, the next command repairs what a heartbeat, timer or retransmission should have repaired: a
 * follower that lags with nothing new to append, a session that expires, an index that no entry confirms. The stretches
 * have the same planned times for all processes. They are drawn from a separate random stream, so that the workload's
 * other draws do not change.
 */
import type { Random } from "../sim/random.ts";
import type { PlannedOperation } from "../run/scenario.ts";

/** The `pace` setting, which every scenario that passes its workload through `paced` must declare. */
export const PACE_SETTING = {
  kind: "choice",
  of: ["varied", "usual"],
  about: "varied: includes sparse or read-only periods; usual: a steady workload",
} as const;

/** The settings of a run that `paced` reads. */
export type PaceSettings = { readonly pace: (typeof PACE_SETTING.of)[number]; readonly chaosUs: number };

/**
 * The kind of a stretch of the workload. `sparse`: think times are many times longer, up to complete silence.
 * `read-only`: no operation changes anything.
 */
export type PaceKind = "sparse" | "read-only";

export type Stretch = {
  readonly kind: PaceKind;
  /** The start of the stretch, in planned microseconds since the workload began. The end, `toUs`, is exclusive. */
  readonly fromUs: number;
  readonly toUs: number;
  /** The factor by which think times are multiplied during the stretch. It is 1 for a read-only stretch. */
  readonly factor: number;
};

export type PaceOptions = {
  /**
   * The approximate duration of one operation, in microseconds. It is added to the think times, so that planned time
   * stays close to actual virtual time.
   */
  readonly operationUs: number;
  /**
   * Returns the read that replaces an operation in a read-only stretch, or the operation itself if it changes nothing.
   * It must not draw random numbers.
   */
  readonly asRead: (operation: PlannedOperation) => Pick<PlannedOperation, "f" | "key" | "value">;
};

const STRETCHES_MAX = 3;
/**
 * The minimum length of a stretch, in thousandths of the chaos phase. The next constants give the maximum length, and
 * the share that stays busy. Sparse stretches are shorter, because silence on top of a long outage would leave too few
 * operations to check.
 */
const STRETCH_PER_MILLE_MIN = 120;
const STRETCH_PER_MILLE_MAX = { sparse: 200, "read-only": 300 } as const;
const BUSY_PER_MILLE = 400;
/**
 * The factors by which a sparse stretch may multiply think times. The largest silences the clients for the whole
 * stretch.
 */
const SPARSE_FACTORS = [8, 20, 50, 1_000] as const;

/**
 * Returns the operations, in the same order and number, with the sparse and read-only stretches that the setting `pace`
 * requests. Stretches lie within `chaosUs`, and are drawn from the "pace" fork of `random`. All processes enter a
 * stretch together, unless an operation takes longer than expected.
 */
export function paced(
  operations: readonly PlannedOperation[],
  random: Random,
  { pace, chaosUs }: PaceSettings,
  options: PaceOptions,
): PlannedOperation[] {
  const stretches = pace === "usual" ? [] : drawStretches(random.fork("pace"), chaosUs);
  return atPace(operations, stretches, options);
}

/** Draws one to three sparse or read-only stretches within `lastsUs`. They are in order and do not overlap. */
export function drawStretches(random: Random, lastsUs: number): Stretch[] {
  const drawn: { readonly kind: PaceKind; readonly share: number }[] = [];
  let leftPerMille = 1000 - BUSY_PER_MILLE;
  for (let i = random.between(1, STRETCHES_MAX); i > 0 && leftPerMille >= STRETCH_PER_MILLE_MIN; i--) {
    const kind = random.pick(["sparse", "read-only"] as const);
    const share = random.between(STRETCH_PER_MILLE_MIN, Math.min(STRETCH_PER_MILLE_MAX[kind], leftPerMille));
    leftPerMille -= share;
    drawn.push({ kind, share });
  }
  // Distribute the remaining time as busy gaps around the stretches.
  let busyPerMille = leftPerMille + BUSY_PER_MILLE;
  let atPerMille = 0;
  return drawn.map(({ kind, share }) => {
    const gap = random.between(0, busyPerMille);
    busyPerMille -= gap;
    const fromPerMille = atPerMille + gap;
    atPerMille = fromPerMille + share;
    const factor = random.pick(SPARSE_FACTORS);
    return {
      kind,
      fromUs: Math.floor((fromPerMille * lastsUs) / 1000),
      toUs: Math.floor((atPerMille * lastsUs) / 1000),
      factor: kind === "sparse" ? factor : 1,
    };
  });
}

/** Like `paced`, but applies the given stretches instead of drawing them. */
export function atPace(
  operations: readonly PlannedOperation[],
  stretches: readonly Stretch[],
  options: PaceOptions,
): PlannedOperation[] {
  if (stretches.length === 0) return [...operations];
  /** Planned time at which each process is ready for its next operation. */
  const readyUs = new Map<number, number>();
  return operations.map((operation) => {
    const { process } = operation;
    const atUs = readyUs.get(process) ?? 0;
    const afterUs = thinkUs(operation.afterUs, atUs, stretches);
    const startUs = atUs + afterUs;
    readyUs.set(process, startUs + options.operationUs);
    const within = stretchAt(startUs, stretches);
    if (within === undefined && afterUs === operation.afterUs) return operation;
    const what = within?.kind === "read-only" ? options.asRead(operation) : {};
    return { ...operation, ...what, afterUs };
  });
}

function stretchAt(timeUs: number, stretches: readonly Stretch[]): Stretch | undefined {
  return stretches.find(({ fromUs, toUs }) => timeUs >= fromUs && timeUs < toUs);
}

/**
 * Returns an operation's think time, lengthened if it falls in a sparse stretch. The delay is capped, so that all
 * processes resume soon after the stretch ends.
 */
function thinkUs(usualUs: number, atUs: number, stretches: readonly Stretch[]): number {
  const stretch = stretchAt(atUs + usualUs, stretches);
  if (stretch === undefined) return usualUs;
  return Math.min(usualUs * stretch.factor, Math.max(usualUs, stretch.toUs - atUs + usualUs));
}
