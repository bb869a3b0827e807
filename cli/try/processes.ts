/** `seedbed try --start`: probes real processes, writes their scenario, and runs its episodes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { millisecondsOf } from "../../runtime/command/values.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { SERVERS } from "../../servers/kinds.ts";
import { writesIn } from "../../services/discovery/unsent.ts";
import { findFlows } from "../../services/importers/find.ts";
import { SecretKeeper } from "../../services/importers/secret-keeper.ts";
import { mapTexts } from "../../services/secret-variables.ts";
import { kindsOf, type Processes, placeOf } from "../../services/processes/definition.ts";
import { prepare } from "../../services/processes/prepare.ts";
import { requireInstalled } from "../../services/processes/private-server.ts";
import { probe } from "../../services/processes/probe.ts";
import { flowsIn } from "../../services/processes/scenario.ts";
import { Placeholders } from "../../services/project/placeholders.ts";
import { relative } from "../../services/project/programs.ts";
import { projectNameOf } from "../../services/project/project.ts";
import { ANY_CODE, codeOf, codeSearchOf, projectFilesOf, sourcesOf } from "../../services/project/project-files.ts";
import { workerCount } from "../arguments.ts";
import type { TryArguments } from "../commands/try.ts";
import { accountLines } from "../report/account.ts";
import { withProgress } from "../report/progress.ts";
import type { Terminal } from "../report/reporters.ts";
import { coverageOf, failingLines, failuresOf, flowLines, ruleOf } from "./coverage.ts";
import { CAMPAIGN_FLAGS, runEpisodes } from "./episodes.ts";
import { FlowsFile } from "./flows-file.ts";
import { demandUnedited, writeGenerated } from "./generated-files.ts";
import { launchOf, launchText, refuseFlags } from "./launch.ts";
import { processesText } from "./scenario-text.ts";

export async function tryProcesses(args: TryArguments, terminal: Terminal): Promise<number> {
  const {
    client,
    replicas,
    setup,
    engine,
    durable,
    seeds,
    base,
    budget,
    workers,
    color,
    exhaustive,
    runTimeout,
    isolation = true,
  } = args;
  if (args.programs.length > 0)
    throw new UsageError('--start takes no entry files. Quote the whole command: --start "npm start"');
  refuseFlags(
    { client, replicas, setup, engine, durable, seeds, base },
    "applies to a simulation, and --start runs real processes.",
  );
  if (budget !== undefined) millisecondsOf("--budget", budget);
  if (runTimeout !== undefined) millisecondsOf("--run-timeout", runTimeout);
  workerCount(workers);
  const rule = ruleOf(args.acceptGaps);
  const launch = launchOf(args);
  const { root, files, env, ...commands } = launch;
  const print = (lines: readonly string[]): void => terminal.out(lines.map((line) => `${line}\n`).join(""));
  const name = projectNameOf(root);
  const scenario = `${name}.processes.scenario.mjs`;
  demandUnedited([scenario]);

  // Existing flows files are referenced where they are. All other requests are imported into a separate flows file for
  // real processes.
  const generated = new FlowsFile(path.resolve(`${name}.processes`));
  const given = (args.flows ?? []).filter((file) => path.resolve(file) !== generated.file);
  const own =
    given.length > 0
      ? given.filter((file) => /flows\.json$/i.test(file))
      : [`${name}.flows.json`].filter(fs.existsSync);
  const others = given.filter((file) => !own.includes(file));
  // Keep the passwords in the imported requests unchanged, because they must match the application's real seed data.
  const imported =
    given.length > 0 && others.length === 0 ? undefined : findFlows(root, others, new Placeholders(undefined, true));
  const flows = flowsIn(own);
  const keeper = new SecretKeeper(new Placeholders(codeSearchOf(root, ANY_CODE)), [...flows, ...generated.own]);
  const settings = {
    ...mapTexts(commands, (text, [field]) => (/^(?:start|prepare)$/.test(field!) ? keeper.ofCommand(text) : text)),
    ...(env && { env: mapTexts(env, (value, [key]) => keeper.ofVariable(key!, value)) }),
  };
  const drafts = generated.newAmong(imported?.flows ?? []).map((flow) => keeper.ofFlow(flow));
  const { documents } = projectFilesOf(root);
  print(imported?.notices ?? []);

  const { prepared, probed } = await withProgress(terminal, async (onProgress) => {
    const prepared = await prepare(launch, { isIsolated: isolation, onProgress });
    const request = {
      flows: [...flows, ...generated.own],
      drafts,
      documents,
      sources: () => codeOf(root).split("\0"),
      onProgress,
    };
    return { prepared, probed: await probe(launch, prepared, request) };
  });
  const { servers, port, documented, replayed } = probed;
  const coverage = coverageOf(probed, true, {
    declared: writesIn(sourcesOf(root)),
    omitted: imported?.omitted,
    documented,
  });
  const failures = failuresOf(probed);
  print(kindsOf(probed).map((kind) => `${kind}: a private ${SERVERS[kind].title} ${requireInstalled(kind).version}`));
  print([...flowLines(probed), ...failingLines(failures)]);
  const record = terminal.command(`record ${launchText(args)}`);
  if (coverage.reached.size === 0) {
    const next = `No write request works, so nothing can be tested. Check --prepare, or record what you do in a browser:\n  ${record}`;
    throw new UsageError([...probed.output, next].join("\n"));
  }
  if (servers.length === 0)
    throw new UsageError(
      [
        ...probed.output,
        "The application connected to none of the private servers, so Seedbed cannot see its data. Point it at $DATABASE_URL or $REDIS_URL. SQLite, MongoDB and files can only be simulated.",
      ].join("\n"),
    );

  const kept = generated.flowsAfter(
    replayed.slice(flows.length).map((each, i) => ({
      ...each,
      flow:
        each.isDiscovered || i < generated.own.length
          ? keeper.withoutKnown(each.flow)
          : keeper.ofFlow(each.flow, probed.responses),
    })),
  );
  const routes = { ...Object.fromEntries(documented.map((route) => [route, {}])), ...coverage.routes };
  const definition: Processes = {
    name: `${name}-processes`,
    ...settings,
    servers: launch.servers.filter(
      (each) => [...servers, ...(args.server ?? [])].includes(each) || prepared.used!.has(placeOf(each)!.kind),
    ),
    ...(port !== undefined && { port }),
    ...(files && { files: files.map((file) => relative(root, file)) }),
    flows: [...own, ...(kept.length === 0 ? [] : [generated.file]), generated.generatedFor(kept) ?? []]
      .flat()
      .map((file) => relative(root, path.resolve(file))),
    ...(budget !== undefined && { budget }),
    ...rule,
    routes: mapTexts(routes, (text) => keeper.inText(text)),
  };
  writeGenerated({ [scenario]: processesText(definition) }, "processes");
  print([`wrote ${scenario}`, ...generated.write(kept), ...keeper.replacedLines, ...keeper.save([settings, kept])]);

  const campaign = { ...CAMPAIGN_FLAGS, scenarios: [scenario], workers, color, exhaustive, isolation, runTimeout };
  const { exitCode, report } = await runEpisodes(campaign, terminal, { prepared });
  print(accountLines(report?.account));
  if (exitCode === EXIT.interrupted) return exitCode;
  if (exitCode === EXIT.unknown) print((report?.account?.objections ?? []).map((each) => `unknown: ${each}`));
  const next =
    exitCode === EXIT.failed || failures.length > 0
      ? "fix or accept the findings, and run"
      : exitCode === EXIT.held
        ? "run this in CI:"
        : "close or accept the gaps, and run";
  print([
    "",
    `next: ${next}`,
    `  ${terminal.command(`campaign ${shellPath(scenario)}${isolation ? "" : " --no-isolation"}`)}`,
  ]);
  if (coverage.gaps.size > 0) print(["To reach more routes, record them:", `  ${record}`]);
  return failures.length > 0 ? EXIT.failed : exitCode;
}
