/** Turns the results of probing an application into the draft of its generated scenario. */
import * as path from "node:path";
import { routeOfStep } from "../../services/flows/flow.ts";
import {
  DEFAULT_FAULTS,
  type KnownRoute,
  type ProbeResult,
  type ProbeRequest,
  type Request,
  withFile,
  withOutsideFiles,
} from "../../services/probe/probe-result.ts";
import { formatDuration } from "../../runtime/text/duration.ts";
import type { Coverage, Rule } from "./coverage.ts";
import { relative } from "../../services/project/programs.ts";
import { wordsOf } from "../../services/project/project.ts";
import type { Draft } from "./scenario-text.ts";

export type DraftOptions = Pick<ProbeRequest, "setup" | "client"> &
  Pick<Draft, "env"> & {
    /** The path of the scenario file, without its extension. */
    readonly stem: string;
    readonly isDurable: boolean;
    /** The path of the flows file, or null if the scenario uses no flows. */
    readonly flows: string | null;
    readonly generatedFlows?: string | undefined;
    readonly coverage: Coverage;
    readonly rule: Rule;
  };

/**
 * The fault kinds for an application without a database server. It keeps its data in files, so it must also survive
 * disk errors.
 */
const KINDS_WITHOUT_SERVERS = [...DEFAULT_FAULTS, "disk-eio", "disk-full", "disk-stall"] as const;
/**
 * An application that takes longer than this to start gets an explicit `startup` time, because faults begin at 3 s by
 * default.
 */
const STARTUP_MS_MAX = 2_500;

export function draftOf(looked: ProbeResult, options: DraftOptions): Draft {
  const { stem, env, setup, client, isDurable, flows, generatedFlows, coverage } = options;
  const folder = path.dirname(stem);
  const hosts = Object.entries(looked.hosts).map(([name, host]) => {
    if ("server" in host) return [name, withOutsideFiles(host, (file) => relative(folder, file))] as const;
    const { entry, root, ...others } = host;
    return [
      name,
      { entry: relative(folder, entry), ...(root && { root: relative(folder, root) }), ...others },
    ] as const;
  });
  const hasServers = hosts.some(([, host]) => "server" in host || host.sqlite !== undefined);
  const known = knownRequests(looked);
  const requestsWith = (isWanted: (known: KnownRoute) => boolean): Draft["failing"] =>
    Object.fromEntries(known.filter((each) => isWanted(each.known)).map(({ f, request }) => [f, request]));
  const inFlows = new Set(looked.replayed.flatMap(({ flow }) => flow.steps.map(routeOfStep)));
  const written = isDurable ? known.find((each) => each.known.keeps !== null) : undefined;
  return {
    application: {
      name: wordsOf(path.basename(stem)),
      hosts: Object.fromEntries(hosts),
      requests:
        client === null
          ? requestsWith(
              ({ isAlone, route }) => isAlone && (flows === null || (!inFlows.has(route) && route.startsWith("GET "))),
            )
          : clientOperations(looked.operations),
      ...(flows === null ? {} : { flows: relative(folder, flows) }),
      ...(flows && generatedFlows && { generatedFlows: relative(folder, generatedFlows) }),
      ...(coverage.reached.size === 0 ? {} : { episodes: true, searchesStates: true, mustWrite: true }),
      ...(setup.length === 0 ? {} : { setup: setup.map((step) => withFile(step, (file) => relative(folder, file))) }),
      ...(client === null ? {} : { client: relative(folder, client) }),
      ...(looked.timeoutsMs.length === 0 ? {} : { timeouts: looked.timeoutsMs.map(formatDuration) }),
      ...(looked.jobs?.length ? { jobs: looked.jobs } : {}),
      ...(looked.startupMs <= STARTUP_MS_MAX ? {} : { startup: `${Math.ceil(looked.startupMs / 1000) + 1}s` }),
      ...(hasServers ? {} : { faults: KINDS_WITHOUT_SERVERS }),
      ...options.rule,
      ...(Object.keys(coverage.routes).length === 0 ? {} : { routes: coverage.routes }),
    },
    env,
    // If no write route works, list the failed write requests as comments, so that the user can correct them.
    failing: requestsWith(({ isAccepted, method }) => coverage.reached.size === 0 && !isAccepted && method !== "GET"),
    missing: looked.missing,
    remembers:
      written === undefined
        ? null
        : { write: written.f, read: `GET ${written.known.path}`, keeps: written.known.keeps! },
  };
}

/**
 * Returns the requests that the probe found. If two programs serve the same request, only the first program's is kept.
 */
function knownRequests({ hosts, spoken }: ProbeResult): { f: string; known: KnownRoute; request: Request }[] {
  const front = Object.keys(hosts).find((name) => "port" in hosts[name]!);
  const all = Object.entries(spoken).flatMap(([to, each]) =>
    (each.speaks === "http" ? each.requests : []).map((known) => {
      const { method, path, headers, body, isIdempotent } = known;
      const request: Request = {
        ...(to === front ? {} : { to }),
        ...(headers === undefined ? {} : { headers }),
        ...(body === undefined ? {} : { body }),
        ...(isIdempotent ? { idempotent: true } : {}),
      };
      return { f: `${method} ${path}`, known, request };
    }),
  );
  return all.filter(({ f }, i) => all.findIndex((other) => other.f === f) === i);
}

function clientOperations(listed: ProbeResult["operations"]): Draft["failing"] {
  const operations = (listed ?? [{ f: "call" }]) as readonly ({ readonly f: string } & Pick<Request, "value">)[];
  const entries = operations.map(({ f, value }, i) => {
    // Number the names of repeated operations, because the same operation may be listed with different arguments.
    const name = operations.findIndex((other) => other.f === f) === i ? f : `${f} #${i + 1}`;
    return [name, { ...(name === f ? {} : { f }), ...(value === undefined ? {} : { value }) }];
  });
  return Object.fromEntries(entries);
}
