/** Implements `processes()`, which turns the definition of real processes into a scenario that campaigns can run. */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import type { EpisodeRuns } from "../../run/episodes/episodes.ts";
import { NO_SIMULATION } from "../../run/definition/optional-parts.ts";
import { demandSimulated, type RealTimeOptions, type RealTimeSession, withSession } from "../../run/real-time.ts";
import type { Extension } from "../../run/extension.ts";
import type { RunInput } from "../../run/result.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { carrying } from "../../run/scenario-extension.ts";
import type { Service } from "../../run/service.ts";
import { callerIn } from "../../runtime/user-code/caller.ts";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { isTested, planEpisodes } from "../episodes/plan.ts";
import { WALK } from "../episodes/scenario.ts";
import { readFlows } from "../flows/file.ts";
import { type Flow, isSetup } from "../flows/flow.ts";
import { knownOf } from "../known-routes.ts";
import { loadSecrets, withSecrets } from "../secret-variables.ts";
import { verdictOf } from "../verdict.ts";
import { kindsOf, type Processes, requireProcesses } from "./definition.ts";
import { prepare } from "./prepare.ts";
import { requireInstalled } from "./private-server.ts";
import { planOf, Instance, type Subject } from "./instance.ts";
import type { Prepared } from "./stack.ts";

const LIMIT =
  "a route that is in no flow and no OpenAPI document may be unknown, and scheduled jobs are not raced; WebSockets and consumers that get no message are not noticed";
const HERE = fileURLToPath(import.meta.url);

/**
 * Returns the scenario that tests an application in any language, as real processes with private servers. File names
 * are relative to the calling file. Throws an error that names the first unknown or invalid field.
 */
export function processes(given: Processes): Scenario {
  requireProcesses(given);
  const caller = callerIn(new Error("where").stack ?? "", (file) => file === HERE);
  const placed = (file: string): string => path.resolve(caller === null ? "." : path.dirname(caller), file);
  const definition = {
    ...withSecrets(given, ["start", "prepare", "env"], placed(".")),
    root: placed(given.root ?? "."),
    files: (given.files ?? []).map(placed),
  };
  const { name, title = `${name} as real processes`, ignore = [], compare = [], accept = [] } = definition;
  const flows = flowsIn(given.flows.map(placed));
  if (!flows.some(({ steps }) => steps.some(isTested)))
    throw new UsageError(`The flows of ${name} have no write to test.`);
  const { routes = {}, needsEvidence = false, acceptGaps = [] } = given;
  const own = knownOf(
    { name, hosts: {}, routes, accept, episodes: true, mustCover: true, needsEvidence, acceptGaps },
    flows,
  );
  const known = { ...own, limits: [LIMIT, ...own.limits] };
  const skipped = known.routes.flatMap(({ inEpisodes }) => inEpisodes);
  const subject = { definition, rules: { flows, ignore, compare, accept, skipped, searchesStates: true } };
  const scenarioWith = (fixed: Partial<RunInput>, more: Service = {}): Scenario =>
    scenario({
      name,
      title,
      ...NO_SIMULATION,
      ...carrying([{ hooks: { realTime } }]),
      service: {
        ...more,
        realTime: (options) => sessionOf(subject, options, fixed),
        verdictOf: (evidence) => verdictOf(known, evidence),
      },
    });
  const runsOf = (isExhaustive: boolean): EpisodeRuns => ({
    count: planEpisodes(flows, isExhaustive, true).length,
    scenarioOf: () => scenarioWith({}),
  });
  return scenarioWith(
    {},
    {
      episodes: { ...runsOf(false), exhaustive: () => runsOf(true) },
      flows: {
        file: placed(given.flows[0]!),
        names: flows.map((flow) => flow.name),
        scenarioOf: (names) =>
          scenarioWith({ workload: names.map((key) => ({ process: 0, afterUs: 0, f: WALK, key, value: null })) }),
      },
    },
  );
}

/** Hands each run to real processes instead of the simulator. */
function realTime(scenario: Scenario): Extension {
  return {
    execute(input, options) {
      demandSimulated(scenario, {
        "A trace": options.isTracing,
        "A plan": input.plan,
        "A setting": Object.keys(input.settings ?? {})[0],
      });
      return withSession(scenario, options.realTime ?? {}, (session) => session.execute(input));
    },
  };
}

/** Reads the flows in these files. If two flows have the same name, the one in the earlier file is used. */
export function flowsIn(files: readonly string[]): Flow[] {
  const all = files.flatMap((file) => {
    const flows = readFlows(file, (step) =>
      step.to === undefined || isSetup(step) ? null : "real processes get all requests at the first command.",
    );
    loadSecrets(flows, shownPath(file), file);
    return flows;
  });
  return all.filter(({ name }, i) => all.findIndex((other) => other.name === name) === i);
}

/**
 * Returns the session that executes runs. Concurrent runs each get a copy of the application. If the copies would share
 * its files, the runs are queued instead.
 */
function sessionOf(subject: Subject, options: RealTimeOptions, fixed: Partial<RunInput>): RealTimeSession {
  const all = new Set<Instance>();
  const idle = [] as Instance[];
  const stop = new AbortController();
  let preparing: Promise<Prepared> | undefined;
  let queue: Promise<unknown> = Promise.resolve();
  return {
    execute: async (given) => {
      const input = { ...given, ...fixed };
      planOf(subject, input);
      kindsOf(subject.definition).forEach(requireInstalled);
      preparing ??= options.prepared
        ? Promise.resolve(options.prepared as Prepared)
        : prepare(subject.definition, { ...options, signal: stop.signal });
      const prepared = await preparing;
      const outcome = queue.then(async () => {
        stop.signal.throwIfAborted();
        const instance = idle.pop() ?? new Instance(subject, prepared, options.onProgress);
        all.add(instance);
        const result = await instance.execute(input, options.runMsMax);
        if (instance.isBroken) await instance.deployment.stack.close();
        else idle.push(instance);
        for (const each of all) if (!idle.includes(each) && !each.isBroken) options.onProgress?.(each.progress);
        return result;
      });
      if (prepared.workspace.isCopy) queue = outcome;
      return outcome;
    },
    close: async () => {
      stop.abort();
      await Promise.allSettled([preparing, ...[...all].map(({ deployment }) => deployment.stack.close())]);
    },
  };
}
