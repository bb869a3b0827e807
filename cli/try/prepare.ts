/** The first half of `seedbed try`: probes the application, prints what it found, and writes the scenario. */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import type { ProbeResult, ProgramHost } from "../../services/probe/probe-result.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { installCommand } from "../../runtime/packages/package-manager.ts";
import { millisecondsOf, pairs } from "../../runtime/command/values.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { commandToRecord, findFlows } from "../../services/importers/find.ts";
import { SecretKeeper } from "../../services/importers/secret-keeper.ts";
import { mapTexts } from "../../services/secret-variables.ts";
import { isRecorded } from "../../services/importers/stamp.ts";
import type { Terminal } from "../report/reporters.ts";
import { clientText } from "../../services/project/clients.ts";
import { choiceLines } from "./choices.ts";
import {
  coverageOf,
  failingLines,
  failuresOf,
  flowLines,
  refusalLines,
  refusalOf,
  requestsOf,
  ruleOf,
} from "./coverage.ts";
import { draftOf } from "./draft.ts";
import type { EngineChoice } from "./engine.ts";
import { Environment } from "../../services/project/environment.ts";
import { FlowsFile } from "./flows-file.ts";
import { addressesOf, foundLines, hasPort, routelessLines, troubleLines, unservedLines } from "./found.ts";
import { writeGenerated } from "./generated-files.ts";
import { probeInChild, probeNumbered } from "./probe-process.ts";
import { guessAdvice, outsideFilesOf } from "./outside.ts";
import { writesIn } from "../../services/discovery/unsent.ts";
import { projectFilesOf, sourcesOf } from "../../services/project/project-files.ts";
import { programsOf, withDeclaredReplicas } from "../../services/project/programs.ts";
import { existingFile, projectOf, REAL_PROCESSES, unstartedIn } from "../../services/project/project.ts";
import { requireLoadable, scenarioText } from "./scenario-text.ts";
import { migrated, postgresLines, type Setup } from "../../services/project/setup.ts";

export type PrepareArguments = {
  readonly programs: readonly string[];
  readonly client?: string | undefined;
  readonly replicas: readonly string[];
  readonly env: readonly string[];
  readonly setup: readonly string[];
  readonly files: readonly string[];
  readonly flows?: readonly string[];
  readonly acceptGaps?: readonly string[];
  readonly durable: boolean;
  readonly runTimeout?: string | undefined;
  /** True when called by `seedbed flows`, which does not require that any request works. */
  readonly isForFlows?: true;
};

export type Prepared = {
  /** The path of the generated scenario, relative to the working directory. */
  readonly scenario: string;
  readonly retention: ProbeResult["retention"];
  /**
   * True if a route fails without faults and no write route works. The failure has been printed, and nothing is left to
   * test.
   */
  readonly isFailing: boolean;
  /** The routes that fail without faults. They have been printed; the exit code must be 1 once the rest is tested. */
  readonly failing: readonly string[];
  /** The `seedbed record` command for the project's tests, or null if it has none or they were already recorded. */
  readonly record?: string | null;
  /** True if no program opened a port. */
  readonly isSilent?: boolean;
  /** True if no route was found. That has been printed, and nothing is left to test. */
  readonly isEmpty?: true;
};

/**
 * Probes the application and writes its scenario. `isRepeated` is true if an earlier attempt had to fall back to
 * another Postgres engine. Throws UsageError if there is nothing to test.
 */
export function prepare(
  args: PrepareArguments,
  terminal: Terminal,
  choice: EngineChoice,
  isRepeated: boolean,
): Prepared {
  const project = projectOf(args.programs, process.cwd());
  const { stem } = project;
  const limitMs = args.runTimeout === undefined ? 0 : millisecondsOf("--run-timeout", args.runTimeout);
  const rule = ruleOf(args.acceptGaps);
  const given = args.client === undefined ? null : existingFile(args.client, "Pass a file that exports invoke.");
  if (args.durable && given !== null)
    throw new UsageError("--durable cannot be combined with --client: it checks only requests that `try` discovers.");
  if ((args.flows ?? []).length > 0 && (args.durable || given !== null))
    throw new UsageError(
      `--flows cannot be combined with ${args.durable ? "--durable" : "--client"}, which uses no flows.`,
    );
  const steps = args.setup.map((file) => existingFile(file, "Pass --setup a script or an .sql file."));
  const flagged = pairs("--env", args.env);
  const environment = new Environment(project.root, flagged);
  const programs = programsOf(project, args, environment);
  const entries = project.launches.map(({ entry }) => entry);
  const file = `${stem}.scenario.mjs`;
  const own = `${stem}.client.mjs`;
  const scenario = path.relative(process.cwd(), file);
  const print = (lines: readonly string[]): void => terminal.out(lines.map((line) => `${line}\n`).join(""));

  const { replicas = 1, env = {} } = Object.values(programs)[0]!;
  if (!isRepeated) print(environment.notices);
  terminal.err(`probing ${entries.map((entry) => path.relative(".", entry)).join(", ")} without faults …\n`);
  const isNumbered = entries.length === 1 && (replicas > 1 || given !== null);
  const flowsFile = new FlowsFile(stem);
  // Use no flows with --durable, whose check would mistake their writes for lost writes.
  const usesFlows = given === null && !args.durable;
  const imported: ReturnType<typeof findFlows> = usesFlows
    ? findFlows(project.root, args.flows, environment.placeholders)
    : { flows: [], notices: [] };
  if (!isRepeated) print(imported.notices);
  const known = {
    ...(usesFlows ? { flows: flowsFile.own, drafts: flowsFile.newAmong(imported.flows) } : {}),
    ...(given === null ? projectFilesOf(project.root) : {}),
  };
  const look = (setup: Setup, mayMigrate = false): ProbeResult => {
    const request = {
      programs,
      ...setup,
      ...known,
      mayMigrate,
      client: given,
      engine: choice.engine,
      outside: outsideFilesOf(project.root),
    };
    const found = (isNumbered ? probeNumbered : probeInChild)(request, limitMs);
    if (!("refusal" in found)) return found;
    choice.fallBack(found.refusal);
    return look(setup, mayMigrate);
  };
  let hasExplained = false;
  const choices = (looked: ProbeResult): string[] => {
    const lines = hasExplained ? [] : choiceLines(project, environment, looked);
    hasExplained = true;
    return lines;
  };
  const first = look({ setup: steps }, steps.length === 0);
  const last =
    steps.length > 0
      ? { ...first, setup: steps }
      : migrated(first, { project, environment, look, say: print, choices });
  const lacksReplay =
    steps.length + last.setup.length === 0 && first.tables.missing.length > 0 && first.trouble === null;
  const { setup, ...looked } = lacksReplay ? { ...look({ setup: [] }), setup: [] } : last;
  if (args.replicas.length === 0) looked.hosts = withDeclaredReplicas(project, Object.keys(programs), looked.hosts);
  const advice = postgresLines(looked);
  const engine = choice.lines(looked);
  if (looked.trouble !== null && looked.missing.length === 0) {
    print(engine);
    throw new UsageError([...troubleLines(looked), ...advice, ...choices(looked), REAL_PROCESSES].join("\n"));
  }
  // If the user named programs and all of them listen, they may be part of a larger project, so search only their
  // sources for routes. With a user's client, search none, because Seedbed cannot name its requests.
  const isPart = args.programs.length > 0 && Object.keys(programs).every((name) => name in looked.spoken);
  const declared = given === null ? writesIn(sourcesOf(project.root, isPart ? entries : undefined)) : [];
  const coverage = coverageOf(looked, usesFlows, { declared, omitted: imported.omitted });
  const tests = usesFlows && !flowsFile.own.some(isRecorded) ? commandToRecord(project.root) : null;
  const out = args.programs.length === 0 ? "" : `--out ${shellPath(path.relative(".", flowsFile.file))} `;
  const record = tests === null ? null : terminal.command(`record ${out}-- ${tests}`);
  print([...foundLines(looked, coverage), ...flowLines(looked), ...engine]);
  for (const { script, entry } of unstartedIn(project)) {
    const file = path.relative(".", entry);
    print([escapeControls(`limit: the script "${script}" (${file}) is not started, so its races are not tested`)]);
  }
  const keeper = new SecretKeeper(environment.placeholders, flowsFile.own);
  const hidden = mapTexts(flagged, (value, [name]) => keeper.ofVariable(name!, value));
  // Remove secrets from the generated flows, because discovery sends the values of environment variables, such as an
  // API key.
  looked.replayed = looked.replayed.map((each, i) =>
    i < flowsFile.own.length ? each : { ...each, flow: keeper.withoutKnown(each.flow) },
  );
  const flows = flowsFile.flowsAfter(looked.replayed);
  // Returns the name under which a job's flow is saved, which differs if the original name was already taken.
  const saved = (name: string): string =>
    flows.find(({ steps }) => steps === looked.replayed.findLast(({ flow }) => flow.name === name)!.flow.steps)?.name ??
    name;
  looked.jobs = looked.jobs?.map((job) => (job.flow === undefined ? job : { ...job, flow: saved(job.flow) }));
  const hasWrites = coverage.reached.size > 0;

  const generated = given === null ? generatedClient(looked) : null;
  const client = generated === null ? given : own;
  const operations = generated === null ? looked.operations : [{ f: "connect" }];
  const draft = draftOf(
    { ...looked, operations },
    {
      stem,
      env,
      setup,
      client,
      isDurable: args.durable,
      coverage,
      rule,
      flows: hasWrites && usesFlows ? flowsFile.file : null,
      generatedFlows: flowsFile.generatedFor(flows),
    },
  );
  const safe = mapTexts(draft, (text, keys) => {
    const name = keys.at(-1)!;
    if (keys.at(-2) === "env" && text === flagged[name]) return hidden[name]!;
    return keys.some((key) => /^(?:env|argv|headers|body|gap)$/.test(key)) ? keeper.inText(text, name) : text;
  });
  requireLoadable(safe);
  const texts = { [file]: scenarioText(safe), ...(generated === null ? {} : { [own]: generated }) };
  writeGenerated(texts);
  print(Object.keys(texts).map((each) => `wrote ${path.relative(process.cwd(), each)}`));
  if (usesFlows) print(flowsFile.write(flows));
  print(keeper.save([safe, flows]));

  const then = `then run ${terminal.command(`campaign ${shellPath(scenario)}`)}`;
  const unserved = unservedLines(looked);
  if (unserved.length > 0)
    throw new UsageError(
      [...unserved, ...choices(looked), `Add an emulator of your own to the hosts of ${scenario}, ${then}`].join("\n"),
    );
  if (!hasPort(looked)) print([...troubleLines(looked), ...advice, ...choices(looked)]);
  if (args.isForFlows) return { scenario, retention: null, isFailing: false, failing: [] };
  const refusals = refusalLines(looked);
  if (refusals.length > 0 && !hasWrites)
    throw new UsageError([...refusals, `Or do without those routes: ${then.slice(5)}`, REAL_PROCESSES].join("\n"));
  print(refusals.length === 0 ? [] : [...refusals, REAL_PROCESSES]);
  const failures = failuresOf(looked).filter((each) => refusalOf(each) === undefined);
  const failing = failures.map(({ route }) => route);
  const fix =
    looked.missing.length > 0 ? `check whether the service needs ${addressesOf(looked)} for this` : guessAdvice(looked);
  if (failures.length > 0)
    print([...failingLines(failures), "", ...advice, ...(fix === null || !hasWrites ? [] : [`Perhaps ${fix}.`])]);
  else if (looked.tables.missing.length > 0 && hasPort(looked)) print(advice);
  if (looked.misdirected?.length || (failures.length + looked.missing.length > 0 && !hasWrites)) print(choices(looked));
  if (failures.length > 0 && !hasWrites) {
    print([...coverage.gaps].map(([route, gap]) => escapeControls(`untested: ${route}: ${gap}`)));
    if (advice.length === 0) print([`next: ${fix ?? "change these settings or fix the service"},`, `  ${then}`]);
    return { scenario, retention: null, isFailing: true, failing };
  }
  const isHttp = Object.values(looked.spoken).some(({ speaks }) => speaks === "http");
  if (isHttp && !hasWrites && coverage.gaps.size === 0 && Object.keys(draft.application.requests ?? {}).length === 0)
    throw new UsageError(
      [
        `No request succeeded, even without faults. Add your requests to ${scenario}, ${then}`,
        ...choices(looked),
        REAL_PROCESSES,
      ].join("\n"),
    );
  const routeless = isHttp ? routelessLines(looked, terminal.command(`flows ${shellPath(scenario)}`), record) : [];
  print(routeless);
  if (routeless.length > 0 && requestsOf(looked).length === 0 && !looked.jobs?.length)
    return { scenario, retention: null, isFailing: false, failing, isEmpty: true };
  if (args.durable && draft.remembers === null)
    throw new UsageError("--durable has nothing to check: no path returns written data in a later GET.");
  return {
    scenario,
    retention: looked.retention,
    isFailing: false,
    failing,
    record,
    isSilent: !Object.values(looked.hosts).some((host) => "port" in host),
  };
}

/**
 * Returns the source of a generated TCP or WebSocket client if a program listens on a port but none speaks HTTP.
 * Otherwise returns null.
 */
function generatedClient({ hosts, spoken }: ProbeResult): string | null {
  const [name, first] = Object.entries(spoken)[0] ?? [];
  if (first === undefined || Object.values(spoken).some(({ speaks }) => speaks === "http")) return null;
  const { entry, port } = hosts[name!] as ProgramHost;
  const folders = createRequire(entry).resolve.paths("ws") ?? [];
  if (first.speaks === "websocket" && !folders.some((folder) => fs.existsSync(path.join(folder, "ws"))))
    throw new UsageError(`The generated WebSocket client needs the ws package: ${installCommand(["ws"])}`);
  return clientText(first.speaks === "websocket" ? "websocket" : "tcp", port!);
}
