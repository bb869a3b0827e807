/** The messages between the command's thread and the worker thread that runs the TLA+ engine. */
import { MIB } from "../../runtime/files/text-file.ts";
import type { ActionCoverage, AlgorithmStep, Progress, TranslationStatus, ViolationKind } from "../index.ts";

export type CheckMode = {
  readonly kind: "check";
  readonly order: "breadth" | "depth";
  readonly continueAfterViolation: boolean;
  readonly distinctMax: number | undefined;
  readonly generatedMax: number | undefined;
  readonly depthMax: number | undefined;
  readonly memoryBytesMax: number;
};
export type SimulateMode = {
  readonly kind: "simulate";
  readonly walks: number;
  readonly depthMax: number;
  readonly seed: number;
};
export type Job = {
  readonly spec: string;
  readonly specFile: string;
  readonly folders: readonly string[];
  readonly config: string;
  readonly configName: string;
  readonly mode: CheckMode | SimulateMode;
  readonly timeLimitMs: number | undefined;
  readonly memoryBytesMax: number;
  /** A shared integer through which the watchdog stops the engine: 0 to continue, or a value of STOP_CODES. */
  readonly stop: Int32Array;
  /**
   * A shared integer with the amount of Print output that the engine has sent and the command has not yet written (see
   * `backlogOf`).
   */
  readonly printBacklog: Int32Array;
};

export type Place = { readonly module: string; readonly line: number; readonly column: number };
export type ViolationReport = {
  readonly kind: ViolationKind;
  readonly name: string;
  readonly message: string;
  readonly place: Place | undefined;
  /** How often this violation was found; more than once only with --continue. */
  readonly count: number;
  /** The counterexample, formatted as TLC prints it. */
  readonly trace: string | undefined;
  /** The number of states in the counterexample. */
  readonly states: number | undefined;
  readonly itf: unknown;
  /** The counterexample's steps in PlusCal terms. `stepsText` has them formatted as text. */
  readonly steps?: readonly AlgorithmStep[] | undefined;
  readonly stepsText?: string | undefined;
};
/**
 * Descriptions of a model's constants and of the properties that are checked. They are reported with the verdict, which
 * holds only for them.
 */
export type Scope = {
  readonly constants: readonly string[];
  readonly checks: readonly string[];
};
export type EngineReport = {
  readonly verdict: "held" | "failed" | "unknown";
  readonly distinct: number | null;
  readonly total: number;
  readonly depth: number;
  readonly walks: number | undefined;
  readonly notChecked: readonly string[];
  /** Caveats that should be reported with the result, but are not errors. */
  readonly warnings: readonly string[];
  readonly stopped: string | undefined;
  readonly violations: readonly ViolationReport[];
  readonly coverage: readonly ActionCoverage[];
  readonly scope: Scope;
  readonly pluscal?: readonly TranslationStatus[];
};

export type FromEngine =
  | { readonly type: "started" }
  | { readonly type: "progress"; readonly progress: Progress }
  | { readonly type: "print"; readonly text: string }
  | { readonly type: "done"; readonly report: Omit<EngineReport, "scope"> }
  /** The specification or configuration cannot be read, parsed or resolved. */
  | { readonly type: "unusable"; readonly message: string };

export const INTERRUPTED = "interrupted";
export const OUT_OF_MEMORY = "stopped: out of memory";

export const STOP_CODES = { signal: 1, time: 2, memory: 3 } as const;
export type StopCause = keyof typeof STOP_CODES;

export function stopText(cause: StopCause, limits: Pick<Job, "timeLimitMs" | "memoryBytesMax">): string {
  if (cause === "signal") return INTERRUPTED;
  if (cause === "time") return `stopped after ${(limits.timeLimitMs ?? 0) / 1000} s`;
  return `stopped at the memory limit of ${limits.memoryBytesMax / MIB} MiB (--max-memory)`;
}

/** Returns how much one printed line adds to the print backlog: its length, plus a fixed cost per message. */
export function backlogOf(text: string): number {
  return text.length + 1_000;
}
