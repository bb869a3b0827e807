/** Makes a scenario from a user's definition and the parts of one workload. */
import type { z } from "zod";
import type { FaultKind } from "../nemesis/kinds/registry.ts";
import { LATENCIES } from "../run/latencies.ts";
import { linkOf } from "../run/phases.ts";
import { type Client, type PlannedOperation, type Scenario, type ScenarioContext, scenario } from "../run/scenario.ts";
import { US_MAX } from "../run/setting-rules.ts";
import type { Setting } from "../run/settings.ts";
import { redisServer } from "../runtime/guests/emulators.ts";
import type { Random } from "../sim/random.ts";
import {
  type Definition,
  hasServers,
  passedOn,
  requireDefinition,
  type Server,
  TIMEOUT_US,
  WITHIN_US,
} from "./definition.ts";
import { type Contract, Participant } from "./participant.ts";
import { register } from "./polling.ts";
import { loaderOf, serverOf } from "./programs.ts";

/** What a system survives that keeps nothing on disk. */
const USUAL_KINDS: readonly FaultKind[] = [
  "partition",
  "pause",
  "delay",
  "loss",
  "duplicate",
  "reorder",
  "hold",
  "reset",
];

/** As on Linux. With a shorter limit, a partition would leave connections half open that are not so in production. */
const USER_TIMEOUT_US = 924_600_000;

/** It loses nothing in a crash, so that its clients can be held to their guarantees while it restarts. */
const DURABLE_REDIS = { file: redisServer, argv: ["--appendonly", "yes", "--appendfsync", "always"] };

export type Parts<Functions> = Pick<Contract<Functions>, "workload" | "signatures" | "problemWith"> & {
  /** The schemas of the fields that only this workload has. */
  readonly fields: z.ZodRawShape;
  /** Whether participants are killed by default. */
  readonly killsParticipants: boolean;
  /** Whether the guarantee needs no data on any server, so that all servers are killed by default. */
  readonly needsNoStorage?: boolean;
  /** Called at each boot of a participant. */
  readonly invoker: (participant: Participant<Functions>) => Client["invoke"];
  readonly scenario: Pick<Scenario, "title" | "operations"> & Partial<Scenario>;
};

export function assemble<Functions>(definition: Definition<Functions>, parts: Parts<Functions>): Scenario {
  requireDefinition(parts.workload, definition as Definition<never>, parts.fields);
  const { server, servers = 1, participants = 3, latency, timeoutUs = TIMEOUT_US, withinUs = WITHIN_US } = definition;
  const isCluster = !hasServers(definition);
  const named = typeof servers === "object" && !isCluster ? Object.entries(servers) : null;
  const programOf = (each: Server): ReturnType<typeof serverOf> =>
    serverOf(isRedis(each) && parts.needsNoStorage !== true ? DURABLE_REDIS : each);
  const programs = new Map(named?.map(([name, each]) => [name, programOf(each)]));
  const common = server === undefined ? undefined : programOf(server);
  const contract = { ...parts, timeoutUs, loader: loaderOf(definition.participant) };
  const others = (names: readonly string[], own: string): string[] => names.filter((name) => name !== own);
  const given = passedOn(definition);
  return scenario({
    name: parts.workload.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
    ...(named && { nodeNames: named.map(([name]) => name) }),
    ...(isCluster && { nodesAreClients: true }),
    node: (name, { nodes }) =>
      (programs.get(name) ?? common)?.({ peers: others(nodes, name), servers: nodes }) ?? (() => {}),
    client: (host, context) => {
      const neighbors = { peers: others(context.clients, host.name), servers: isCluster ? [] : context.nodes };
      const participant = new Participant(host, neighbors, contract);
      register(context, participant);
      return { invoke: parts.invoker(participant) };
    },
    faults: {
      ...faultsOf(definition, parts),
      ...(isCluster ? {} : { clientTargets: parts.scenario.targets ?? [] }),
      timing: "auto",
      intensityPerMille: 1_500,
    },
    network: ({ settings }) => ({ link: linkOf(settings), stream: { userTimeoutUs: USER_TIMEOUT_US } }),
    ...parts.scenario,
    ...given,
    settings: {
      nodes: only(isCluster ? participants : typeof servers === "number" ? servers : programs.size, "number of nodes"),
      clients: only(participants, "number of participants"),
      healing: { kind: "choice", of: ["all"], about: "all hosts run after the chaos phase" },
      ...parts.scenario.settings,
      ...(latency && { latencyUs: LATENCIES[latency] }),
      ...given.settings,
    },
    limits: {
      livenessUsMax: withinUs,
      finalUsMax: withinUs,
      overtimeUs: overtimeFor(withinUs),
      ...parts.scenario.limits,
      ...given.limits,
    },
  });
}

/** The kinds that reach participants. */
export function participantKindsOf({ faults = {} }: Pick<Definition<never>, "faults">, kills: boolean): FaultKind[] {
  const usual: readonly FaultKind[] = kills ? [...USUAL_KINDS, "kill"] : USUAL_KINDS;
  return [...new Set([...(faults.participants ?? usual), ...(faults.also?.participants ?? [])])];
}

function faultsOf<F>(definition: Definition<F>, parts: Parts<F>): Pick<Scenario["faults"], "kinds" | "clientKinds"> {
  const all = typeof definition.servers === "object" ? Object.values(definition.servers) : [definition.server];
  const usual: readonly FaultKind[] =
    parts.needsNoStorage || all.every(isRedis) ? [...USUAL_KINDS, "kill"] : USUAL_KINDS;
  const { servers = usual, also, spared } = definition.faults ?? {};
  const participants = participantKindsOf(definition, parts.killsParticipants);
  const kinds = hasServers(definition)
    ? { kinds: [...new Set([...servers, ...(also?.servers ?? [])])], clientKinds: participants }
    : { kinds: participants };
  return { ...kinds, ...(spared && { spared }) };
}

/** Compares paths, because a scenario may have the URL from another copy of the module. */
function isRedis(server: Server | undefined): boolean {
  return server instanceof URL && server.href === redisServer.href;
}

function overtimeFor(withinUs: number): number {
  return Math.min(4 * Math.max(withinUs, WITHIN_US), US_MAX);
}

function only(count: number, about: string): Setting {
  return { kind: "choice", of: [count], about };
}

/** A chaos phase of 20 to 40 times the system's own time scale, within 10 and 300 s. */
export function chaosFor(scaleUs: number): { readonly chaosUs: Setting } {
  const min = Math.min(Math.max(20 * scaleUs, 10_000_000), 150_000_000);
  return { chaosUs: { kind: "integer", min, max: 2 * min, about: "length of the chaos phase, in microseconds" } };
}

export type Step = Omit<PlannedOperation, "process" | "afterUs">;

/**
 * About `count` operations for each participant, which last for the whole chaos phase. Half of them follow the one
 * before closely, so that there are bursts and quiet periods. `draw` gets a number that is unique in the run.
 */
export function spread(count: number, draw: (random: Random, id: number) => Step): Scenario["operations"] {
  return (random, { settings, clients }) => {
    const gapUs = Math.max(2, Math.ceil(settings.chaosUs / count));
    const operations: PlannedOperation[] = [];
    for (const process of clients.keys()) {
      for (let atUs = 0; atUs < settings.chaosUs; ) {
        const isClose = atUs === 0 || random.chance(500_000);
        const afterUs = isClose ? random.logarithmic(Math.ceil(gapUs / 200), gapUs) : random.below(4 * gapUs);
        operations.push({ process, afterUs, ...draw(random, operations.length + 1) });
        atUs += afterUs;
      }
    }
    return operations;
  };
}

/** These steps, 10 ms apart. */
export function stepsOf(process: number, ...steps: readonly Step[]): PlannedOperation[] {
  return steps.map((step) => ({ process, afterUs: 10_000, ...step }));
}

/** The same steps for every participant. */
export function byEach({ clients }: ScenarioContext, ...steps: readonly Step[]): PlannedOperation[] {
  return clients.flatMap((_, process) => stepsOf(process, ...steps));
}
