/**
 * Starts an application as real processes without faults, to find which servers and port it uses, and which steps of
 * its flows work.
 */
import type { Call } from "../discovery/caller.ts";
import { discover, type Service, servedDocuments } from "../discovery/discover.ts";
import { withFittingPaths } from "../discovery/fit.ts";
import { operationsOf } from "../discovery/openapi.ts";
import { replay } from "../discovery/replay.ts";
import { Sources } from "../discovery/sources.ts";
import { NUMBER } from "../episodes/profile.ts";
import { type Flow, pathOf, type Step } from "../flows/flow.ts";
import { PORT } from "../gaps.ts";
import type { ProbeResult, ReplayedFlow } from "../probe/probe-result.ts";
import { variableLines } from "./advice.ts";
import { loadSecrets } from "../secret-variables.ts";
import { type Launch, placeOf } from "./definition.ts";
import { RealDeployment } from "./real-deployment.ts";
import type { Prepared } from "./stack.ts";

export type ProbeRequest = Pick<Service, "documents"> & {
  readonly flows: readonly Flow[];
  /** Flows whose paths and references the probe may correct, unlike those in `flows`. */
  readonly drafts: readonly Flow[];
  /** Returns the project's source code, from which requests are guessed if there is no flow. */
  readonly sources: () => readonly string[];
  readonly onProgress: (text: string) => void;
};

export type Probed = Pick<ProbeResult, "spoken" | "replayed" | "unreached"> &
  Pick<Launch, "servers" | "port"> & {
    /** The routes that the application's OpenAPI documents list. */
    readonly documented: readonly string[];
    /** The bodies of the successful responses to the steps of flows. */
    readonly responses: readonly string[];
    /** The output and the environment variables of the first program, as lines for an error message. */
    readonly output: readonly string[];
  };

/**
 * Maximum number of times that the application is started. Each flow gets a fresh start, until the last start takes all
 * that remain.
 */
const STARTS_MAX = 4;
/** After a request has taken this long, check whether the application has mistakenly connected to its own port. */
const SLOW_US = 1_000_000;

/**
 * Probes the application. In the result, `replayed` has `flows` and `drafts` in order, or the discovered flow if there
 * are none. Rejects with UsageError.
 */
export async function probe(launch: Launch, prepared: Prepared, request: ProbeRequest): Promise<Probed> {
  const { flows, drafts, onProgress } = request;
  loadSecrets([flows, drafts], "A flow");
  const used = new Set<string>();
  const found = {
    spoken: {},
    unreached: {} as { [name: string]: string },
    replayed: [] as ReplayedFlow[],
    documented: [] as string[],
    output: [] as string[],
    responses: [] as string[],
  };
  let moved: Pick<Launch, "port"> = {};
  const started = async (task: (callOf: (step?: Step) => Call) => Promise<void>): Promise<void> => {
    const deployment = new RealDeployment({ ...launch, ...moved }, prepared);
    try {
      await deployment.processes.start(onProgress);
      const { port, offered } = deployment.processes.all[0]!;
      if (port !== offered) moved = { port };
      await Promise.race([task((step) => callerOf(deployment, step)), deployment.stack.failed]);
      for (const kind of deployment.stack.proxy.used) used.add(kind);
      const { stack } = deployment;
      const name = deployment.programs[0]!;
      for (const program of deployment.processes.all.filter((each, i) => i === 0 || !each.servesHttp)) {
        // Ports to which the program itself connects are not reported, since a runtime may link its own processes that
        // way.
        const reached = [port, ...(await stack.sandbox.call("selfCalls", program.name))];
        for (const other of await stack.sandbox.call("ports", program.name))
          if (!reached.includes(other))
            found.unreached[PORT + other] = "requests go only to the first command's HTTP port";
      }
      found.output = [...stack.sandbox.lastOutputOf(name, "The application"), ...variableLines(stack, name)];
    } finally {
      await deployment.stack.close();
    }
  };
  const waiting = [...flows, ...drafts];
  const send = async (callOf: (step: Step) => Call, count: number): Promise<void> => {
    for (const [i, flow] of waiting.splice(0, count).entries()) {
      onProgress(`sending the ${flow.steps.length} steps of a flow without faults`);
      const isDraft = drafts.includes(flow);
      const fitted = isDraft ? withFittingPaths(flow, found.documented) : flow;
      const noting =
        (step: Step): Call =>
        async (request) => {
          const outcome = await callOf(step)(request);
          if (outcome.response.status !== null && outcome.response.status < 400)
            found.responses.push(outcome.response.text);
          return outcome;
        };
      const result = await replay(fitted, noting, found.documented, NUMBER + i, isDraft);
      found.replayed.push(isDraft || flows.includes(flow) ? result : { ...result, isDiscovered: true });
    }
  };
  await started(async (callOf) => {
    const prefixes = waiting.flatMap(({ steps }) =>
      steps.flatMap((step) => /^(?:\/api|\/v\d+)+/.exec(pathOf(step)) ?? []),
    );
    const places = [...new Set(prefixes)].map((prefix) => ({ method: "GET", path: `${prefix}/openapi.json` }));
    const documents = [...(await servedDocuments(callOf(), new Sources(["openapi"]), places)), ...request.documents];
    found.documented = documents.flatMap(operationsOf).map(({ method, prefix, path }) => `${method} ${prefix}${path}`);
    if (waiting.length > 0) return send(callOf, 1);
    onProgress("looking for requests that work");
    const app = await discover(callOf(), {
      sources: new Sources(request.sources(), [], launch.env),
      declared: [],
      documents,
    });
    found.spoken = { app };
    if (app.speaks === "http" && app.steps.length > 0) waiting.push({ name: "discovered", steps: app.steps });
  });
  for (let starts = 2; waiting.length > 0; starts++)
    await started((callOf) => send(callOf, starts < STARTS_MAX ? 1 : waiting.length));
  return { ...found, ...moved, servers: launch.servers.filter((each) => used.has(placeOf(each)!.kind)) };
}

function callerOf(deployment: RealDeployment, step: Step = { request: "GET /" }): Call {
  const { stack, tap, pace, processes } = deployment;
  return async (request) => {
    const crashes: string[] = [];
    processes.onCrash = (name, reason) => void crashes.push(`${name}: ${reason}`);
    stack.lines.length = 0;
    tap.begin();
    const slow = stack.host.timers.after(SLOW_US, async () => {
      for (const port of await stack.sandbox.call("selfCalls", deployment.programs[0]!)) stack.selfCalls.add(port);
    });
    const response = await deployment.send(step, request, 0).response;
    slow.cancel();
    await pace.untilQuiet(() => false);
    // After a failed request, wait briefly for its error output. If a program has exited, wait until it has restarted.
    for (let i = 0; i < 600 && (!deployment.isUp || (i === 0 && (response.status ?? 500) >= 500)); i++)
      await stack.host.timers.sleep(100_000);
    const errors = tap.messages.flatMap(({ error, reply }) => (error ? reply!.replace(/^ERROR \w+: /, "") : []));
    const reads = { isParsed: false, isListed: false, paths: [] };
    return { request, response, reads, log: [...crashes, ...stack.lines], errors, isCrash: crashes.length > 0 };
  };
}
