/**
 * Runs against their specification: every protocol step that a scenario's mapping tells of is judged while the run goes
 * on.
 *
 * Validation looks and never touches: a run has the same digest with and without it, except that a mismatch ends the
 * run early, as a monitor's violation does. Each run compiles its specification again, so that no run depends on those
 * before.
 */
import * as path from "node:path";
import { findWithExtension } from "../runtime/find-file.ts";
import { MIB, readTextFile } from "../runtime/text-file.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "./checks.ts";
import type { ScenarioContext, Specification } from "./scenario.ts";
import type { Control } from "../sim/control.ts";
import { createTraceModel, startValidation, type TraceMismatch, type TraceModel } from "../tla/index.ts";
import {
  type RunValidation,
  SPECIFICATION_PROPERTY,
  specificationFolder,
  type ValidationMismatch,
  type ValidationResult,
} from "./validation.ts";

const READ_OPTIONS = { bytesMax: 16 * MIB, escapesInvalidBytes: true };

/** Texts of modules by path: they do not change while a process lives. */
const texts = new Map<string, string | undefined>();

function moduleText(folder: string, name: string): string | undefined {
  const stem = path.join(folder, name);
  if (!texts.has(stem)) {
    const file = findWithExtension(stem, ".tla");
    texts.set(stem, file === undefined ? undefined : readTextFile(file, READ_OPTIONS));
  }
  return texts.get(stem);
}

/**
 * The specification compiled for one run: values that runs make are kept by the model, so that no two should share it.
 * Throws TlaError for what cannot be read.
 */
export function specificationModel(specification: Specification, context: ScenarioContext): TraceModel {
  const folder = specificationFolder(specification);
  if (folder === null) throw new Error(`there is no folder tla/specs/${specification.folder}`);
  const load = (name: string): string | undefined => moduleText(folder, name);
  const source = { load, spec: specification.module, config: specification.config(context) };
  return createTraceModel(source, specification.mapping);
}

/**
 * Attaches the specification of a scenario to a run that is about to start. Throws TlaError for a specification that
 * cannot be read: that is an error of ours, not of the system.
 */
export function validateRun(
  specification: Specification,
  control: Control,
  context: ScenarioContext,
  onMismatch: () => void,
): RunValidation {
  const { module: spec } = specification;
  const validation = startValidation(specificationModel(specification, context));
  let stop: { readonly timeUs: number; readonly event: number } | null = null;
  // An error of ours must not be thrown into the system, which would be blamed for it.
  let failure: unknown;
  specification.observe(control, context, (observation) => {
    if (stop !== null) return;
    try {
      if (validation.observe(observation)) return;
    } catch (error) {
      failure = error;
    }
    const { world } = control;
    stop = { timeUs: control.nowUs, event: world.eventCount };
    const host = world.traceRecords.at(-1)?.host ?? null;
    world.trace("property.violated", host, { property: SPECIFICATION_PROPERTY, details: spec });
    onMismatch();
  });
  const result = (): ValidationResult => {
    if (failure !== undefined) throw failure;
    const { verdict, steps, matched, mismatch } = validation.result();
    const found = mismatch === undefined ? null : describe(specification, mismatch, stop!);
    return { module: spec, verdict, steps, matched, mismatch: found };
  };
  return {
    result,
    verdict: () => {
      const { steps, mismatch } = result();
      const { reason } = validation.result();
      if (mismatch !== null) return invalidVerdict(SPECIFICATION_PROPERTY, steps, linesOf(spec, mismatch));
      return reason === undefined
        ? validVerdict(SPECIFICATION_PROPERTY, steps)
        : unknownVerdict(SPECIFICATION_PROPERTY, steps, reason);
    },
  };
}

function describe(
  { mapping }: Specification,
  { index, event: step, span, message, violated }: TraceMismatch,
  stop: { readonly timeUs: number; readonly event: number },
): ValidationMismatch {
  const mapped = mapping.events[step];
  const actions =
    mapped?.kind === "action" ? [mapped.action].flat() : mapped?.kind === "composed" ? mapped.actions : [];
  const at = span === undefined ? null : `line ${span.line}, column ${span.column} of module ${span.module}`;
  return { index, ...stop, step, action: violated ?? actions.join(" or "), at, message };
}

function linesOf(spec: string, mismatch: ValidationMismatch): string[] {
  const { timeUs, event, step, action, message } = mismatch;
  return [
    `at ${(timeUs / 1000).toFixed(3)} ms (event ${event}) the step "${step}" is not what ${spec} allows: ${action}`,
    message,
  ];
}
