/** `seedbed flows`: sends an application's flows once without faults, so that their author can check them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { SCENARIO_FILE } from "../../campaign/catalog.ts";
import { suggestion } from "../../nemesis/issue.ts";
import { demandRealTime } from "../../run/real-time.ts";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { extensionOf, MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { readFlows } from "../../services/flows/file.ts";
import { existingFile, projectOf } from "../../services/project/project.ts";
import { oneScenario, timed } from "../input.ts";
import { type FlowsReport, flowsLines } from "../try/flows-report.ts";
import type { Terminal } from "../report/reporters.ts";
import { type TerminalOptions, makeTerminal, printData } from "../terminal.ts";
import { EngineChoice } from "../try/engine.ts";
import { addFlows } from "../try/generated-files.ts";
import { prepare } from "../try/prepare.ts";
import type { TryArguments } from "./try.ts";

type FlowsArguments = TerminalOptions &
  Pick<TryArguments, "env" | "setup" | "files" | "engine" | "isolation"> & {
    readonly targets: readonly string[];
    readonly flow: readonly string[];
    readonly probe: boolean;
    readonly json: boolean;
  };

const SCENARIO = /\.scenario\.[cm]?[jt]s$/;
const NO_ACCOUNT: FlowsReport["account"] = { mustCover: false, routes: [], gaps: [], leftOut: [], warnings: [] };
const EXAMPLE = '{ "format": 1, "flows": [{ "name": "first", "steps": [{ "request": "POST /users", "body": {} }] }] }';

export async function flowsCommand(args: FlowsArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const given = args.targets.filter((each) => extensionOf(each) === ".json");
  for (const file of given) readFlows(file);
  const target = scenarioFor({ ...args, targets: args.targets.filter((each) => !given.includes(each)) }, terminal);
  const usual = target.replace(/(?:\.scenario)?\.\w+(?:#[\w-]+)?$/, ".flows.json");
  if (SCENARIO.test(target) && fs.existsSync(usual) && addFlows(target, usual))
    terminal.err(`added ${usual} to ${target}\n`);
  const { ref, scenario } = await oneScenario(target);
  const realTime = { isIsolated: args.isolation };
  demandRealTime(scenario, realTime);
  const { file = path.resolve(usual), names = [] } = scenario.service?.flows ?? {};
  const nearby = fs.readdirSync(".").filter((name) => /(?<!(?:generated|processes)\.)flows\.json$/i.test(name));
  for (const other of [...given, ...nearby].filter((each) => path.resolve(each) !== file)) {
    const advice = `${target} does not use ${other}. Name it in the scenario's flows, or move its flows to ${path.relative(".", file)}.`;
    if (given.includes(other)) throw new UsageError(advice);
    terminal.err(`warning: ${advice}\n`);
  }
  if (scenario.service?.flows === undefined && fs.existsSync(file))
    throw new UsageError(
      `${target} has no flows. Add flows: ${quoted(`./${path.basename(file)}`)} to its application.`,
    );
  const unknown = args.flow.find((name) => names.length > 0 && !names.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`--flow: no flow is named ${quoted(unknown)}. ${suggestion(unknown, names, "Flows")}`);
  const chosen = names.filter((name) => args.flow.length === 0 || args.flow.includes(name));
  const walk = scenario.service?.flows?.scenarioOf(chosen);
  const { history = [], result } =
    walk === undefined ? {} : (await timed({ ref, scenario: walk }, { seed: "flows" }, { realTime })).outcome;
  const flows: FlowsReport["flows"] = history
    .filter(({ type }) => type === "ok")
    .map(({ key, result }) => ({ name: String(key), steps: JSON.parse(result as string) }));
  const steps = flows.flatMap((flow) => flow.steps);
  const causes = [
    ...history.map(({ error }) => error?.toString()),
    ...(result?.properties ?? []).map(({ reason }) => reason),
  ];
  const troubles =
    flows.length === chosen.length ? [] : [causes.find(Boolean) ?? "The run ended before the last flow."];
  const episodes = result?.episodes && {
    ...result.episodes,
    effective: steps.flatMap(({ routes, gap }) => (gap === null ? routes : [])),
    ineffective: steps.flatMap(({ routes, gap }) => routes.map((route) => ({ route, reason: gap ?? "" }))),
  };
  const evidence = { episodes, plansAllEpisodes: true, hasRandomRuns: false, isWalk: true };
  // Keep only the route report. A single pass through the flows gets no verdict, so objections and limits do not apply.
  const { objections: _, limits: __, ...account } = (walk ?? scenario).service?.verdictOf?.(evidence) ?? NO_ACCOUNT;
  const hasFailed = steps.some(({ error }) => error !== null);
  const exitCode = EXIT[hasFailed ? "failed" : troubles.length > 0 ? "unknown" : walk ? "held" : "nothingMatched"];
  const report: FlowsReport = {
    format: 1,
    exitCode,
    scenario: target,
    file: path.relative(".", file),
    flows,
    troubles,
    account,
  };
  if (args.json) printData(`${JSON.stringify(report, null, 2)}\n`);
  else terminal.out(`${flowsLines(report, terminal).join("\n")}\n`);
  if (walk === undefined)
    terminal.err(`There is no flow yet. Write ${usual} (docs/services/flows.md), such as\n  ${EXAMPLE}\n`);
  else if (exitCode === EXIT.held && !args.json)
    terminal.out(`next: test them with races and faults: ${terminal.command(`campaign ${shellPath(target)}`)}\n`);
  return exitCode;
}

/**
 * Returns the scenario file that the user named, or else the project's scenario. If there is none, generates one as
 * `seedbed try` does.
 */
function scenarioFor(args: FlowsArguments, terminal: Terminal): string {
  const { targets, env, setup, files, engine } = args;
  const probes = args.probe || engine !== undefined || env.length + setup.length + files.length > 0;
  if (targets.some(isScenario)) {
    if (probes || targets.length > 1)
      throw new UsageError(
        "A scenario file takes no entry files, and no flags for probing. Edit the scenario instead.",
      );
    return targets[0]!;
  }
  const here = fs
    .readdirSync(".")
    .filter((file) => SCENARIO.test(file) && /\b(?:application|processes)\(/.test(textOf(file)));
  if (targets.length === 0 && !probes && here.length === 1) return here[0]!;
  const file = path.relative(".", `${projectOf(targets, process.cwd()).stem}.scenario.mjs`);
  if (fs.existsSync(file) && !probes) return file;
  if (targets.length === 0 && !probes && here.length > 1)
    throw new UsageError(`Name one of the scenarios: ${here.join(", ")}.`);
  const notices = { ...terminal, out: terminal.err };
  return prepare(
    { ...args, programs: targets, replicas: [], durable: false, isForFlows: true },
    notices,
    new EngineChoice(engine),
    false,
  ).scenario;
}

function isScenario(target: string): boolean {
  const file = existingFile(SCENARIO_FILE.exec(target)?.[1] ?? target, "Pass a scenario file or an entry file.");
  return SCENARIO.test(file) || /["']seedbed\/services["']/.test(textOf(file));
}

function textOf(file: string): string {
  return readTextFile(file, { bytesMax: 64 * MIB });
}
