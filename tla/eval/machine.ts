/**
 * The machine is the mutable state on which a compiled specification runs. Each model has its own.
 *
 * A frame holds one activation of an operator. Slot 0 is the frame of the enclosing scope, and the other slots are
 * parameters, bound variables and LET definitions. Assigned variables are recorded on a trail, so that backtracking can
 * undo them.
 */
import type { TlaError } from "../errors.ts";
import type { Value } from "../values/types.ts";
import { Universe } from "../values/universe.ts";

/**
 * An unevaluated argument. It is evaluated once when used as a value (call by need), and each time when used as an
 * action or under a prime (call by name).
 */
export type Thunk = {
  readonly kind: "thunk";
  readonly code: ThunkCode;
  readonly frame: Frame;
  value: Value | undefined;
};
export type ThunkCode = {
  readonly evaluate: Evaluate;
  /** True if the argument's value may be cached. False if it depends on the next state. */
  readonly isCacheable: boolean;
  /** Returns the argument compiled as an action, which happens at first use. */
  readonly action: (mode: "init" | "next") => Action;
  /** If the argument is a state variable, that variable's index. Otherwise -1. */
  readonly variable: number;
  /** If the argument is a primed variable, such as x', that variable's index. Otherwise -1. */
  readonly primed: number;
};
export type Slot = Value | Thunk | Frame | undefined;
export type Frame = Slot[];
export type Evaluate = (frame: Frame) => Value;
/** A continuation that evaluates the rest of an action. It returns true to stop the search for further outcomes. */
export type Continue = () => boolean;
/**
 * A compiled action. `run` calls the continuation once for each outcome. `step` is a faster form that exists if there
 * is at most one outcome: it makes the assignments, and returns whether the action holds.
 */
export type Action = {
  readonly step: ((frame: Frame) => boolean) | undefined;
  readonly run: (frame: Frame, then: Continue) => boolean;
};
export type State = (Value | undefined)[];

/** The I/O that the caller provides: output for Print, files for Json, and environment variables for IOUtils. */
export type Surroundings = {
  readonly print: (text: string) => void;
  readonly readText: (name: string) => string | undefined;
  /**
   * Called for a data file that is missing or invalid, to throw the caller's own error. By default, that is an
   * evaluation error.
   */
  readonly rejectFile?: ((message: string) => never) | undefined;
  readonly environment: Readonly<Record<string, string>>;
  /** Returns the whole seconds since the check began, for TLCGet("duration"). If absent, that query is an error. */
  readonly secondsElapsed?: (() => number) | undefined;
};

/** Statistics of the search so far, which TLCGet reports. */
export type Figures = {
  readonly distinct: number;
  readonly generated: number;
  readonly queue: number;
  readonly diameter: number;
};

export type Machine = {
  readonly u: Universe;
  readonly surroundings: Surroundings;
  /** The names of the variables, in the order of their values in a state. */
  names: readonly string[];
  current: State;
  next: State;
  /** The state that is being assigned: `current` while initial states are generated, and otherwise `next`. */
  target: State;
  /** Indices of the variables assigned in `target`, in order. */
  readonly trail: number[];
  /** The action that is being evaluated, as an index into the compiler's `labels`, or -1. */
  label: number;
  readonly registers: Map<number, Value>;
  /** The level of the state in `current` (1 for initial states; 0 where there is none yet), for TLCGet("level"). */
  level: number;
  /** Returns the search statistics for TLCGet("distinct") and similar queries. */
  figures: () => Figures;
  /** How the specification is checked, for TLCGet("config"). */
  mode: "bfs" | "simulate";
  isDeadlockChecked: boolean;
  /** State of the generator behind RandomElement and Randomization. */
  random: number;
  /**
   * A version number for the contents of `current`; `nextEpoch` is that of `next`. State-level definitions are cached
   * while it stays the same. Zero disables caching, because the state may change.
   */
  epoch: number;
  nextEpoch: number;
  /** The last epoch number that was assigned. */
  epochCount: number;
  /** The behaviour up to the state in `current`, for TLCExt!Trace; undefined where no behaviour is known. */
  trace: (() => readonly (readonly (Value | undefined)[])[]) | undefined;
  /** Nesting depth of the ENABLED expressions that are being evaluated. */
  enabledDepth: number;
  /** Number of intermediate states of `A \cdot B` steps, which TLC counts as generated states. */
  composed: number;
  /** If set, a failed Assert is reported to this callback, and evaluation continues. Otherwise it throws. */
  onAssertion: ((error: TlaError) => void) | undefined;
  /** Set by TLCSet("exit", TRUE). */
  isExitRequested: boolean;
};

export function createMachine(surroundings: Surroundings): Machine {
  const u = new Universe();
  return {
    u,
    surroundings,
    names: [],
    current: [],
    next: [],
    target: [],
    trail: [],
    label: -1,
    registers: new Map(),
    level: 0,
    figures: () => ({ distinct: 0, generated: 0, queue: 0, diameter: 0 }),
    mode: "bfs",
    isDeadlockChecked: true,
    random: 0x2545f491,
    epoch: 0,
    nextEpoch: 0,
    epochCount: 0,
    trace: undefined,
    composed: 0,
    enabledDepth: 0,
    onAssertion: undefined,
    isExitRequested: false,
  };
}

/** Undoes the variable assignments made since the trail had the length `mark`. */
export function undo(m: Machine, mark: number): void {
  const { trail, target } = m;
  while (trail.length > mark) target[trail.pop()!] = undefined;
}

/** Returns a random integer in [0, bound) from the model's own generator (xorshift32). */
export function drawBelow(m: Machine, bound: number): number {
  let x = m.random;
  x ^= x << 13;
  x ^= x >>> 17;
  x ^= x << 5;
  m.random = x >>> 0;
  return m.random % bound;
}
