/**
 * Validates runs against their TLA+ specification. Each protocol step that the scenario reports is checked during the
 * run.
 *
 * Validation only observes: a run has the same digest with and without it, except that a mismatch ends the run early,
 * as a monitor's violation does. Each run compiles its specification again, so that no run depends on earlier runs.
 */
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { findWithExtension } from "../../runtime/files/find-file.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../checks.ts";
import type { ScenarioContext, Specification } from "../scenario.ts";
import { hashSpecification, isIncluded, SpecificationError, specificationFolder } from "./specification-files.ts";
import { demandModelInput, demandObservation } from "../definition/specification-schema.ts";
import type { Control } from "../../sim/control.ts";
import { describeError } from "../../tla/errors.ts";
import {
  createTraceModel,
  type Observation,
  startValidation,
  TlaError,
  type TraceMismatch,
  type TraceModel,
  type TranslationStatus,
  type Validation,
} from "../../tla/index.ts";
import { translationWarnings } from "../../tla/pluscal/read.ts";
import {
  type RunValidation,
  SPECIFICATION_PROPERTY,
  type ValidationMismatch,
  type ValidationResult,
} from "./validation.ts";
import { forgettable } from "../../runtime/user-code/reload.ts";
import { noteRead } from "../../runtime/loader/read-files.mjs";

/** One behaviour under validation: the observations of one specification that share a label. */
type Behaviour = {
  readonly specification: Specification;
  readonly label: string | undefined;
  readonly validation: Validation;
};

type Moment = { readonly timeUs: number; readonly event: number };

/**
 * The number of steps that are validated together. Batching keeps the evaluator in the processor's caches, which about
 * halves the time.
 */
const BATCH_SIZE = 1024;

const NO_STEP =
  "no step was validated: specification.observe must report the initial state, and then events that are mapped to actions";

const READ_OPTIONS = { bytesMax: 16 * MIB, escapesInvalidBytes: true };

/** Caches the source of each TLA+ module by path. Undefined means that the file does not exist. */
const texts = forgettable(new Map<string, string | undefined>());

function moduleText(folder: string, name: string): string | undefined {
  const stem = path.join(folder, name);
  if (!texts.has(stem)) {
    const file = findWithExtension(stem, ".tla");
    noteRead(file ?? `${stem}.tla`);
    texts.set(stem, file === undefined ? undefined : readTextFile(file, READ_OPTIONS));
  }
  return texts.get(stem);
}

/**
 * Compiles the specification for one run. The model retains values from the run, so runs must not share it. Throws
 * SpecificationError.
 */
export function specificationModel(specification: Specification, context: ScenarioContext): TraceModel {
  const folder = specificationFolder(specification);
  const load = (name: string): string | undefined => moduleText(folder, name);
  const { module, mapping } = specification;
  const config = specification.config(context);
  const algorithms: TranslationStatus[] = [];
  try {
    if (!isIncluded(specification)) demandModelInput({ mapping, config });
    const trace = createTraceModel(
      { load, spec: module, config, onAlgorithm: (status) => algorithms.push(status) },
      mapping,
    );
    if (trace.model.config.properties.length > 0)
      throw new UsageError(
        "its configuration has a PROPERTY, but runs are validated only against actions and invariants. Remove it here, and check it with seedbed tla check.",
      );
    return trace;
  } catch (error) {
    throw asSpecificationError(specification, error, translationWarnings(algorithms));
  }
}

/** Returns the specification with the overrides of its `variant` for this run applied. */
export function variantOf(specification: Specification, context: ScenarioContext): Specification {
  return { ...specification, ...specification.variant?.(context) };
}

/**
 * Converts a TLA+ or usage error into a SpecificationError. Any other error is a bug in Seedbed, and is returned
 * unchanged.
 */
function asSpecificationError(specification: Specification, error: unknown, warnings: readonly string[]): unknown {
  if (error instanceof TlaError)
    return new SpecificationError(specification, [describeError(error), ...warnings].join("\nwarning: "));
  return error instanceof UsageError ? new SpecificationError(specification, error.message) : error;
}

/**
 * Attaches the specification of a scenario to a run that is about to start. Throws SpecificationError if it cannot be
 * used. With `mayBatch`, a mismatch may be found after its event.
 */
export function validateRun(
  mayBatch: boolean,
  specification: Specification,
  control: Control,
  context: ScenarioContext,
  onMismatch: () => void,
): RunValidation {
  const specifications = [specification, ...(specification.also ?? [])].map((part) => variantOf(part, context));
  const hash = hashSpecification({ specification });
  const isOwn = hash !== undefined;
  const behaviours: Behaviour[] = [];
  const warnings: string[] = [];
  let stop: (Moment & { readonly behaviour: Behaviour }) | null = null;
  // An error of the validator is kept here and thrown at the end. Thrown during an event, it would be blamed on the
  // system.
  let failure: unknown;
  const batchSize = mayBatch && specification.isBatched === true ? BATCH_SIZE : 1;
  const flushes: (() => void)[] = [];
  for (const part of specifications) {
    const model = specificationModel(part, context);
    if (isOwn) warnings.push(...model.model.warnings);
    const byLabel = new Map<string | undefined, Behaviour>();
    const start = (label: string | undefined): Behaviour => {
      const behaviour = { specification: part, label, validation: startValidation(model) };
      byLabel.set(label, behaviour);
      behaviours.push(behaviour);
      return behaviour;
    };
    // Start the unlabelled behaviour now, so that its actions are listed as never matched even if nothing is observed.
    start(undefined);
    const validateStep = (observation: Observation, label: string | undefined): void => {
      if (stop !== null) return;
      const behaviour = byLabel.get(label) ?? start(label);
      try {
        if (isOwn) demandObservation(observation);
        if (behaviour.validation.observe(observation)) return;
      } catch (error) {
        failure = asSpecificationError(part, error, warnings);
      }
      const { world } = control;
      stop = { timeUs: control.nowUs, event: world.eventCount, behaviour };
      const host = world.traceRecords.at(-1)?.host ?? null;
      world.trace("property.violated", host, { property: SPECIFICATION_PROPERTY, details: part.module });
      onMismatch();
    };
    const batch: Parameters<typeof validateStep>[] = [];
    const flush = (): void => {
      for (const [observation, label] of batch.splice(0)) validateStep(observation, label);
    };
    flushes.push(flush);
    part.observe(control, context, (observation, label) => {
      if (batch.push([observation, label]) === batchSize) flush();
    });
  }
  const result = (): ValidationResult => {
    for (const flush of flushes) flush();
    if (failure !== undefined) throw failure;
    const last = stop?.behaviour.validation.result();
    const mismatch = last?.mismatch === undefined ? null : describe(stop!.behaviour, last.mismatch, stop!);
    const module = specifications.map((part) => part.module).join(" + ");
    const counts = countSteps(behaviours, specifications[0]!);
    const verdict = last?.verdict ?? (isOwn && counts.steps === 0 ? "unknown" : "valid");
    return {
      module,
      verdict,
      ...counts,
      mismatch,
      ...(isOwn ? { hash } : {}),
      ...(warnings.length > 0 ? { warnings } : {}),
    };
  };
  return {
    result,
    verdict: () => {
      const { verdict, steps, mismatch } = result();
      if (verdict === "valid") return validVerdict(SPECIFICATION_PROPERTY, steps);
      if (stop === null) return unknownVerdict(SPECIFICATION_PROPERTY, steps, NO_STEP);
      const { specification: part, validation } = stop.behaviour;
      return mismatch === null
        ? unknownVerdict(SPECIFICATION_PROPERTY, steps, validation.result().reason!)
        : invalidVerdict(SPECIFICATION_PROPERTY, steps, linesOf(part.module, mismatch));
    },
  };
}

/**
 * Sums the validated steps and the matches per action over all behaviours. Actions of the specifications in `also` are
 * named `Module!Action`.
 */
function countSteps(
  behaviours: readonly Behaviour[],
  main: Specification,
): Pick<ValidationResult, "steps" | "matched"> {
  let steps = 0;
  const matched: Record<string, number> = {};
  for (const { specification, validation } of behaviours) {
    const found = validation.result();
    steps += found.steps;
    for (const [action, count] of Object.entries(found.matched)) {
      const name = specification === main ? action : `${specification.module}!${action}`;
      matched[name] = (matched[name] ?? 0) + count;
    }
  }
  return { steps, matched };
}

function describe(
  { specification: { mapping }, label }: Behaviour,
  { index, event: step, span, message, violated }: TraceMismatch,
  { timeUs, event }: Moment,
): ValidationMismatch {
  const mapped = mapping.events[step];
  const actions =
    mapped?.kind === "action" ? [mapped.action].flat() : mapped?.kind === "composed" ? mapped.actions : [];
  const at = span === undefined ? null : `line ${span.line}, column ${span.column} of module ${span.module}`;
  const action = violated ?? actions.join(" or ");
  // The validator numbers observations, but `show` and the reports number the events of the simulation.
  const text = message.replace(/^event \d+/, `event ${event}`);
  return { index, timeUs, event, step, action, at, message: label === undefined ? text : `${label}, ${text}` };
}

function linesOf(spec: string, mismatch: ValidationMismatch): string[] {
  const { timeUs, event, step, action, message } = mismatch;
  return [
    `at ${(timeUs / 1000).toFixed(3)} ms (event ${event}) the step "${step}" is not what ${spec} allows: ${action}`,
    message,
  ];
}
