/** What the command and the thread that runs the engine say to each other: plain data only. */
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
  /** One cell: 0, or the entry of STOP_CODES for which the engine is asked to stop. */
  readonly stop: Int32Array;
  /** One cell: the characters that the engine has printed and the command has not yet written. */
  readonly printBacklog: Int32Array;
};

export type Place = { readonly module: string; readonly line: number; readonly column: number };
export type ViolationReport = {
  readonly kind: ViolationKind;
  readonly name: string;
  readonly message: string;
  readonly place: Place | undefined;
  /** How often it was found; more than once only with --continue. */
  readonly count: number;
  /** The behaviour as TLC prints it. */
  readonly trace: string | undefined;
  /** Its number of states. */
  readonly states: number | undefined;
  readonly itf: unknown;
  /** The behaviour in the terms of a PlusCal algorithm, as data and as text. */
  readonly steps?: readonly AlgorithmStep[] | undefined;
  readonly stepsText?: string | undefined;
};
/** What is checked under which constants: a verdict means nothing without them. */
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
  /** What a reader should know, and is not an error. */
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
  | { readonly type: "done"; readonly told: Omit<EngineReport, "scope"> }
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

/** What one printed line adds to the backlog: its length, and the cost of a message. */
export function backlogOf(text: string): number {
  return text.length + 1_000;
}
