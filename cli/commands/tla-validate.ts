/**
 * `seedbed tla validate`: replays one run, and checks every protocol step against the scenario's specification only.
 */
import type { Cataloged } from "../../campaign/catalog.ts";
import { counted } from "../report/style.ts";
import { validationLines } from "../report/tla/validate.ts";
import { demandInput, reproPlaces } from "../../run/definition/demand-input.ts";
import type { RunInput } from "../../run/result.ts";
import { SCENARIO_PROPERTY, SYSTEM_PROPERTY } from "../../run/verdict/run-error.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { commandFor, type InputArguments, inputOf, isReproFile, oneScenario, timed } from "../input.ts";
import { openRepro } from "../open-repro.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { makeTerminal } from "../terminal.ts";
import { toolCommand } from "../tool-command.ts";

export type TlaValidateArguments = InputArguments & { readonly target: string };

export async function tlaValidateCommand(args: TlaValidateArguments): Promise<number> {
  const { entry, input, replay } = await chosenRun(args);
  const { scenario } = entry;
  if (scenario.specification === undefined)
    throw new UsageError(`${scenario.name} has no specification that a run could be validated against.`);
  const { outcome, wallMs } = await timed(entry, input, { isValidating: true, isSpecificationAlone: true }, args.plan);
  const { result } = outcome;
  const found = result.specification;
  const trouble = result.properties.find(({ name }) => name === SCENARIO_PROPERTY || name === SYSTEM_PROPERTY);
  if (trouble !== undefined) throw new UsageError(`${scenario.name} cannot be validated: ${trouble.reason}`);
  if (found === undefined) throw new Error("a run that was to be validated was not");
  const terminal = makeTerminal(args);
  if (args.json) {
    const { digest, events } = result;
    const seed = result.input.seed;
    const document = { scenario: scenario.name, seed, ...found, digest, events, wallMs };
    terminal.out(`${JSON.stringify(document, null, 2)}\n`);
  } else {
    for (const line of validationLines(
      found,
      { ...result, isRepro: args.seed === undefined },
      replay,
      args.verbose,
      terminal.style,
    ))
      terminal.out(`${line}\n`);
    terminal.err(`${counted(result.events, "event")} in ${wallMs.toFixed(0)} ms\n`);
  }
  return { valid: EXIT.held, invalid: EXIT.failed, unknown: EXIT.unknown }[found.verdict];
}

type Chosen = { readonly entry: Cataloged; readonly input: RunInput; readonly replay: string };

async function chosenRun(args: TlaValidateArguments): Promise<Chosen> {
  const { target } = args;
  if (isReproFile(target)) {
    if (args.seed !== undefined || args.set.length > 0 || args.plan !== undefined)
      throw new UsageError("tla validate of a repro takes no --seed, --set or --plan: the file contains them.");
    const { repro, entry, elsewhere } = await openRepro(target, undefined, () => {});
    for (const each of elsewhere) makeTerminal(args).err(`${each}\n`);
    demandInput(entry.scenario, repro.input, reproPlaces(target));
    return { entry, input: repro.input, replay: `${toolCommand()} tla validate ${shellPath(target)}` };
  }
  if (args.seed === undefined)
    throw new UsageError(`tla validate ${target}: give the seed with --seed, or the path of a repro.json.`);
  const input = inputOf(args, args.seed);
  return { entry: await oneScenario(target), input, replay: commandFor("tla validate", target, args.seed, args) };
}
