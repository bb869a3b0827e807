/**
 * The worker thread that runs the TLA+ engine, so that the main thread can draw progress and handle Ctrl-C during the
 * search.
 *
 * It takes one job, and replies with plain data. Errors in the user's input are reported in a message. Any other
 * exception is a bug in the engine, and ends the thread.
 */
import { parentPort, workerData } from "node:worker_threads";
import { UsageError } from "../../runtime/command/errors.ts";
import { showSteps } from "../checker/counterexample.ts";
import { checkNames } from "../checker/names.ts";
import { describeError, isStackOverflow } from "../errors.ts";
import {
  type CheckResult,
  type Counterexample,
  checkSpecification,
  counterexampleToItf,
  type FoundViolation,
  showCounterexample,
  simulateSpecification,
  TlaError,
  type TranslationStatus,
} from "../index.ts";
import { translationWarnings } from "../pluscal/read.ts";
import { readDataFile } from "./data-file.ts";
import { moduleLoader } from "./model-files.ts";
import {
  backlogOf,
  type CheckMode,
  type FromEngine,
  type Job,
  type SimulateMode,
  STOP_CODES,
  type StopCause,
  stopText,
  type EngineReport,
  type ViolationReport,
} from "./protocol.ts";

const PROGRESS_EVERY_MS = 100;
/**
 * The engine blocks while more than this much Print output is unwritten, because a flood of messages would delay the
 * main thread's timers and signals.
 */
const PRINT_BACKLOG_MAX = 1_000_000;

const send = (message: FromEngine): void => parentPort!.postMessage(message);
const job = workerData as Job;
const startedMs = performance.now();
const algorithms = new Map<string, TranslationStatus>();
const source = {
  onAlgorithm: (status: TranslationStatus) => void algorithms.set(status.module, status),
  load: moduleLoader(job),
  spec: job.spec,
  config: job.config,
  configName: job.configName,
  surroundings: {
    print,
    readText: readDataFile,
    rejectFile: (message: string): never => {
      throw new UsageError(message);
    },
    secondsElapsed: () => Math.floor((performance.now() - startedMs) / 1000),
    environment: Object.fromEntries(Object.entries(process.env).map(([name, text]) => [name, text ?? ""])),
  },
};

send({ type: "started" });
try {
  checkNames(source);
  const report = job.mode.kind === "check" ? check(job.mode) : simulate(job.mode);
  send({ type: "done", report: { ...report, pluscal: [...algorithms.values()] } });
} catch (error) {
  if (isStackOverflow(error))
    send({
      type: "unusable",
      message: `${job.spec}: a definition, or an expression in it, is nested or recurses too deep`,
    });
  else if (error instanceof TlaError)
    send({
      type: "unusable",
      message: [describeError(error), ...translationWarnings(algorithms.values())].join("\nwarning: "),
    });
  else if (error instanceof UsageError) send({ type: "unusable", message: error.message });
  else throw error;
}

function print(text: string): void {
  send({ type: "print", text });
  Atomics.add(job.printBacklog, 0, backlogOf(text));
  for (;;) {
    const backlog = Atomics.load(job.printBacklog, 0);
    if (backlog <= PRINT_BACKLOG_MAX) return;
    Atomics.wait(job.printBacklog, 0, backlog);
  }
}

function check(mode: CheckMode): Omit<EngineReport, "scope"> {
  let reportedMs = performance.now();
  const result = checkSpecification({
    ...source,
    order: mode.order,
    continueAfterViolation: mode.continueAfterViolation,
    budget: {
      distinctMax: mode.distinctMax,
      generatedMax: mode.generatedMax,
      depthMax: mode.depthMax,
      memoryBytesMax: mode.memoryBytesMax,
      shouldStop: stopReason,
    },
    onProgress: (progress) => {
      if (performance.now() - reportedMs < PROGRESS_EVERY_MS) return;
      reportedMs = performance.now();
      send({ type: "progress", progress });
    },
  });
  return { ...pick(result), walks: undefined, violations: result.violations.map(plain) };
}

function pick({ verdict, distinct, total, depth, notChecked, warnings, stopped, coverage }: CheckResult) {
  return { verdict, distinct, total, depth, notChecked, warnings, stopped, coverage };
}

function plain({ kind, name, message, count, span, counterexample }: FoundViolation): ViolationReport {
  const place = span && { module: span.module, line: span.line, column: span.column };
  return { kind, name, message, place, count, ...behaviour(counterexample) };
}

function behaviour(
  counterexample: Counterexample | undefined,
): Pick<ViolationReport, "trace" | "states" | "itf" | "steps" | "stepsText"> {
  if (counterexample === undefined || counterexample.states.length === 0)
    return { trace: undefined, states: undefined, itf: undefined };
  return {
    trace: showCounterexample(counterexample),
    states: counterexample.states.length,
    itf: counterexampleToItf(counterexample),
    steps: counterexample.steps,
    stepsText: showSteps(counterexample),
  };
}

function simulate(mode: SimulateMode): Omit<EngineReport, "scope"> {
  const { kind: _, ...walking } = mode;
  const result = simulateSpecification({ ...source, ...walking, shouldStop: stopReason });
  const { violation } = result;
  return {
    verdict: result.verdict,
    distinct: null,
    total: result.states,
    depth: result.depth,
    walks: result.walks,
    notChecked: result.notChecked,
    warnings: result.warnings,
    stopped: result.notChecked.find((text) => text === stopReason()),
    violations:
      violation === undefined
        ? []
        : [
            {
              kind: violation.kind,
              name: violation.name,
              message: violation.message,
              place: undefined,
              count: 1,
              ...behaviour(violation.counterexample),
            },
          ],
    coverage: [],
  };
}

/** Returns the reason why the watchdog has requested a stop, or undefined if it has not. */
function stopReason(): string | undefined {
  const code = Atomics.load(job.stop, 0);
  if (code === 0) return undefined;
  const cause = (Object.keys(STOP_CODES) as StopCause[]).find((name) => STOP_CODES[name] === code);
  return stopText(cause!, job);
}
