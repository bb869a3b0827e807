/**
 * Simulates the clocks of one host, by converting true time into the times that the host reads.
 *
 * The monotonic clock restarts with each boot, and can drift but never runs backwards. The wall clock has an offset
 * from true time and drifts at the same rate. Clock faults can also step it, strobe it, freeze it or run it backwards.
 * If the scenario declares a bound on the offset, the wall clock stays within a band around true time, except during an
 * offset fault. All arithmetic uses whole microseconds, and products stay below 2^53 for runs of up to a hundred days.
 */
import type { Clock } from "./host.ts";
import type { ActiveFault } from "./kernel.ts";

/** An active wall-clock fault. The offsets of several faults add up. */
export type WallFault =
  | { readonly kind: "step"; readonly byUs: number; readonly fault: ActiveFault }
  /** The clock is alternately shifted by `byUs` and correct, switching every `periodUs`. */
  | { readonly kind: "strobe"; readonly byUs: number; readonly periodUs: number; readonly fault: ActiveFault }
  | { readonly kind: "freeze"; readonly fault: ActiveFault }
  /** The clock runs backwards at its normal rate. */
  | { readonly kind: "backward"; readonly fault: ActiveFault }
  /**
   * Sets the clock `byUs` above the declared band around true time, or below the band if `byUs` is negative. If no band
   * is declared, this acts like a step.
   */
  | { readonly kind: "offset"; readonly byUs: number; readonly fault: ActiveFault };

type ActiveWallFault = { readonly spec: WallFault; readonly sinceUs: number };

export type HostClockOptions = {
  /** The wall-clock time at the start of the run, in microseconds since 1970. */
  readonly epochUs: number;
  readonly bootUs?: number;
  readonly wallOffsetUs: number;
  readonly driftPpm: number;
  /** The width of the band around true time in which the wall clock stays. Default: unlimited. */
  readonly offsetUsMax?: number | undefined;
};

/** Default bound on the initial offset of a wall clock from true time. */
export const WALL_OFFSET_US_MAX = 50_000;

const MILLION = 1_000_000;

function drifted(durationUs: number, driftPpm: number): number {
  return durationUs + Math.floor((durationUs * driftPpm) / MILLION);
}

/**
 * Returns the smallest true delay in which a drifting clock advances by at least `delayUs`. `sinceUs` is how long the
 * clock has already had this drift.
 */
function trueDurationUs(sinceUs: number, delayUs: number, driftPpm: number): number {
  const target = drifted(sinceUs, driftPpm) + delayUs;
  let trueUs = Math.max(0, Math.floor((delayUs * MILLION) / (MILLION + driftPpm)) - 1);
  // Skip the loop for a huge delay: the timer never fires, and adding 1 might no longer change the number.
  if (trueUs > Number.MAX_SAFE_INTEGER / 2) return Math.min(trueUs, Number.MAX_VALUE);
  while (drifted(sinceUs + trueUs, driftPpm) < target) trueUs++;
  return trueUs;
}

/**
 * Returns the wall-clock time without the rounding to milliseconds that some runs apply. It is for programs that
 * emulate a native server, or that take measurements for a test.
 */
export function fineWallUs(clock: Pick<Clock, "wallUs"> & { fineUs?(): number }): number {
  return clock.fineUs?.() ?? clock.wallUs();
}

export class HostClock {
  readonly #epochUs: number;
  readonly #bootUs: number;
  readonly #wallOffsetUs: number;
  readonly #offsetUsMax: number | undefined;
  readonly #naturalDriftPpm: number;
  #driftPpm: number;
  // The true time at which the current drift rate began. Time and drift before that are accumulated in
  // `#monotonicBaseUs` and `#wallDriftUs`.
  #sinceUs = 0;
  #monotonicBaseUs = 0;
  #wallDriftUs = 0;
  #wallFaults: ActiveWallFault[] = [];
  #driftFault: ActiveFault | null = null;
  readonly #effect: (fault: ActiveFault) => void;

  constructor(options: HostClockOptions, effect: (fault: ActiveFault) => void) {
    this.#epochUs = options.epochUs;
    this.#bootUs = options.bootUs ?? 0;
    this.#wallOffsetUs = options.wallOffsetUs;
    this.#offsetUsMax = options.offsetUsMax;
    this.#naturalDriftPpm = options.driftPpm;
    this.#driftPpm = options.driftPpm;
    this.#effect = effect;
  }

  get driftPpm(): number {
    return this.#driftPpm;
  }

  /** Returns the drift fault that changes the true delay of a timer set now, or null if there is none. */
  driftFaultOf(nowUs: number, delayUs: number, trueDelayUs: number): ActiveFault | null {
    if (this.#driftFault === null || this.#driftPpm === this.#naturalDriftPpm) return null;
    const ownDelayUs = trueDurationUs(nowUs - this.#sinceUs, delayUs, this.#naturalDriftPpm);
    return ownDelayUs === trueDelayUs ? null : this.#driftFault;
  }

  boot(nowUs: number): void {
    this.#rebase(nowUs);
    this.#monotonicBaseUs = this.#bootUs;
  }

  monotonicUs(nowUs: number): number {
    return this.#monotonicBaseUs + drifted(nowUs - this.#sinceUs, this.#driftPpm);
  }

  wallUs(nowUs: number): number {
    const honest = this.#honestWallUs(nowUs);
    if (this.#offsetUsMax !== undefined) return this.#boundedWallUs(nowUs, honest, this.#offsetUsMax);
    if (this.#wallFaults.length === 0) return honest;
    let shown = honest;
    for (const { spec, sinceUs } of this.#wallFaults) {
      const by = displacement(spec, nowUs - sinceUs);
      if (by !== 0) this.#effect(spec.fault);
      shown += by;
    }
    return shown;
  }

  /**
   * Returns the wall-clock time rounded to whole milliseconds. If the scenario declares a bound on the clock's offset,
   * rounding never moves the time across that bound.
   */
  coarseWallUs(nowUs: number): number {
    const fineUs = this.wallUs(nowUs);
    const coarseUs = Math.floor(fineUs / 1_000) * 1_000;
    if (this.#offsetUsMax === undefined) return coarseUs;
    const lowUs = this.#epochUs + nowUs - Math.floor(this.#offsetUsMax / 2);
    if (this.#offsetUsMax < 1_000 || fineUs < lowUs || fineUs > lowUs + this.#offsetUsMax) return fineUs;
    return coarseUs < lowUs ? coarseUs + 1_000 : coarseUs;
  }

  /**
   * Returns the smallest delay in true time after which the monotonic clock will have advanced by at least `delayUs`.
   */
  trueDelayUs(nowUs: number, delayUs: number): number {
    return trueDurationUs(nowUs - this.#sinceUs, delayUs, this.#driftPpm);
  }

  /**
   * Sets the clock's drift, or restores its original drift if `driftPpm` is null. Returns true if the drift changed, in
   * which case the caller must reschedule pending timers.
   */
  setDrift(nowUs: number, driftPpm: number | null, fault: ActiveFault | null): boolean {
    this.#driftFault = fault;
    const wantedPpm = driftPpm ?? this.#naturalDriftPpm;
    // Do not rebase if the drift is unchanged, because the rounding in a rebase could shift readings by a microsecond.
    if (wantedPpm === this.#driftPpm) return false;
    this.#rebase(nowUs);
    this.#driftPpm = wantedPpm;
    return true;
  }

  /** Starts a wall-clock fault, and returns a function that ends it and corrects the clock. */
  addWallFault(nowUs: number, spec: WallFault): () => void {
    const active: ActiveWallFault = { spec, sinceUs: nowUs };
    this.#wallFaults.push(active);
    return () => {
      this.#wallFaults = this.#wallFaults.filter((other) => other !== active);
    };
  }

  #boundedWallUs(nowUs: number, honestUs: number, widthUs: number): number {
    const lowUs = this.#epochUs + nowUs - Math.floor(widthUs / 2);
    const highUs = lowUs + widthUs;
    const soundUs = Math.min(Math.max(honestUs, lowUs), highUs);
    if (this.#wallFaults.length === 0) return soundUs;
    let movedUs = soundUs;
    for (const { spec, sinceUs } of this.#wallFaults) {
      if (spec.kind === "offset") {
        this.#effect(spec.fault);
        return (spec.byUs > 0 ? highUs : lowUs) + spec.byUs;
      }
      movedUs += displacement(spec, nowUs - sinceUs);
    }
    const shownUs = Math.min(Math.max(movedUs, lowUs), highUs);
    for (const { spec, sinceUs } of this.#wallFaults)
      if (shownUs !== soundUs && displacement(spec, nowUs - sinceUs) !== 0) this.#effect(spec.fault);
    return shownUs;
  }

  #honestWallUs(nowUs: number): number {
    const sinceRebase = nowUs - this.#sinceUs;
    return (
      this.#epochUs +
      this.#wallOffsetUs +
      nowUs +
      this.#wallDriftUs +
      drifted(sinceRebase, this.#driftPpm) -
      sinceRebase
    );
  }

  #rebase(nowUs: number): void {
    this.#monotonicBaseUs = this.monotonicUs(nowUs);
    const sinceRebase = nowUs - this.#sinceUs;
    this.#wallDriftUs += drifted(sinceRebase, this.#driftPpm) - sinceRebase;
    this.#sinceUs = nowUs;
  }
}

function displacement(spec: WallFault, elapsedUs: number): number {
  switch (spec.kind) {
    case "step":
    case "offset":
      return spec.byUs;
    case "strobe":
      return Math.floor(elapsedUs / spec.periodUs) % 2 === 0 ? spec.byUs : 0;
    case "freeze":
      return -elapsedUs;
    case "backward":
      return -2 * elapsedUs;
  }
}
