/** `seedbed export`: writes a run in a format that third-party tools read. */
import { suggestion } from "../../nemesis/issue.ts";
import { EXPORTS } from "../report/exports/formats.ts";
import type { Scenario } from "../../run/scenario.ts";
import { hasSpecification } from "../../run/specification/validation.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { printData } from "../terminal.ts";
import { type TracedArguments, tracedRun } from "../traced-run.ts";
import { writeOut } from "../write-out.ts";

export type ExportArguments = TracedArguments & {
  readonly format?: string | undefined;
  readonly out?: string | undefined;
};

/**
 * The Informal Trace Format. It is handled apart from `EXPORTS`, because it holds the specification's states, which a
 * run's trace does not contain.
 */
const ITF = "itf";

/** Exports a run to stdout, or to the file given with `--out`. */
export async function exportCommand(args: ExportArguments): Promise<number> {
  const { format, out } = args;
  const names = [...Object.keys(EXPORTS), ITF];
  if (format === undefined) throw new UsageError(`export needs --format. Formats: ${names.join(", ")}.`);
  if (!names.includes(format))
    throw new UsageError(`--format ${format}: there is no such format. ${suggestion(format, names, "Formats")}`);
  const text = format === ITF ? await itfOf(args) : EXPORTS[format]!((await tracedRun("export", args)).outcome);
  if (out === undefined) printData(text);
  else writeOut(out, text);
  return 0;
}

async function itfOf(args: ExportArguments): Promise<string> {
  const { withRecordedObservations, toItf } = await import("../../run/specification/behaviour.ts");
  let observed: ReturnType<typeof withRecordedObservations> | undefined;
  const through = (scenario: Scenario): Scenario => {
    if (!hasSpecification(scenario))
      throw new UsageError(
        `--format itf exports the states of a specification, and ${scenario.name} has none here. The kv scenarios with fixed membership have one.`,
      );
    observed = withRecordedObservations(scenario, scenario.specification!);
    return observed.scenario;
  };
  const { outcome } = await tracedRun("export", args, { through, isValidating: true });
  const { scenario, observations } = observed!; // set by `through`, which `tracedRun` has called
  const text = toItf(scenario.specification!, outcome, observations, scenario);
  if (text !== null) return text;
  throw new UsageError(
    `--format itf: the steps that ${scenario.name} records do not determine the states of its specification.`,
  );
}
