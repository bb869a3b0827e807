/**
 * Replays an application's flows, each after a fresh boot. A discovered flow is used only if the other flows miss one
 * of its routes.
 */
import type { Address } from "../../sim/host.ts";
import { isWrite, type ProgramHost } from "../definition.ts";
import { type Flow, isSetup, methodOf, namesOf } from "../flows/flow.ts";
import { callerOf, onClient, setupCallOf } from "../discovery/caller.ts";
import { withFittingPaths } from "../discovery/fit.ts";
import { replay } from "../discovery/replay.ts";
import type { ProbeResult, ReplayedFlow } from "./probe-result.ts";
import type { Probe } from "./probe.ts";

/** Boots the application afresh and runs a task on it. Returns null if the application must be probed again. */
export type WithFreshBoot = <T>(task: (probe: Probe) => Promise<T | null>) => Promise<T | null>;

/**
 * Maximum number of boots for replaying the given flows. A boot may take seconds and a test suite may have hundreds of
 * flows, so the remaining flows share the last boot.
 */
const BOOTS_MAX = 8;
/** The first session number of replays. It makes `$id` a longer word than discovery used. */
const FIRST_NUMBER = 1_001;
/**
 * Maximum number of replays of a discovered flow. It is replayed again after a write is dropped, because later steps
 * may have relied on that write's effect.
 */
const PASSES_MAX = 3;

/**
 * Returns one result for each flow in `own` and `drafts`, in order, and then one for each discovered flow that is
 * needed. Null if the application must be probed again.
 */
export async function replayAll(
  own: readonly Flow[],
  drafts: readonly Flow[],
  looked: ProbeResult,
  withFreshBoot: WithFreshBoot,
): Promise<ReplayedFlow[] | null> {
  const services = Object.entries(looked.spoken).flatMap(([name, each]) =>
    each.speaks === "http" ? [{ name, ...each }] : [],
  );
  const routes = services.flatMap(({ requests }) => requests.map(({ route }) => route));
  const fitted = drafts.map((flow) => withFittingPaths(flow, routes));
  const given = [...own, ...fitted];
  const front = Object.keys(looked.hosts).find((name) => "port" in looked.hosts[name]!);
  const inOneBoot = (flows: readonly Flow[]): Promise<ReplayedFlow[] | null> =>
    withFreshBoot((probe) =>
      onClient(probe, async (host) => {
        const addressOf = (name: string): Address => ({
          host: probe.layout.replicasOf(name)[0]!.name,
          port: (looked.hosts[name] as ProgramHost).port!,
        });
        const calls = new Map(services.map(({ name }) => [name, callerOf(probe, host, addressOf(name))]));
        const results: ReplayedFlow[] = [];
        for (const flow of flows)
          results.push(
            await replay(
              flow,
              (step) => (isSetup(step) ? setupCallOf(probe, host, step) : calls.get(step.to ?? front!)),
              routes,
              FIRST_NUMBER + results.length,
              fitted.includes(flow),
            ),
          );
        return results;
      }),
    );
  const all: ReplayedFlow[] = [];
  if (services.length === 0) return all;
  for (let i = 0; i < Math.min(given.length, BOOTS_MAX); i++) {
    const results = await inOneBoot(given.slice(i, i === BOOTS_MAX - 1 ? undefined : i + 1));
    if (results === null) return null;
    all.push(...results);
  }
  // Reads need coverage too, because they may write. A read that needs no other request is already covered, since the
  // scenario sends it directly.
  const alone = services.flatMap(({ requests }) =>
    requests.filter(({ isAlone, method }) => isAlone && !isWrite(method)),
  );
  const covered = new Set([
    ...all.flatMap(({ flow }) => flow.steps.flatMap(namesOf)),
    ...alone.map(({ route }) => route),
  ]);
  for (const { name, steps } of services) {
    const addressed = name === front ? steps : steps.map((step) => ({ ...step, to: name }));
    let result: ReplayedFlow = {
      flow: { name: name === front ? "discovered" : `discovered-${name}`, steps: addressed },
      dropped: [],
    };
    if (
      addressed.flatMap(namesOf).every((route) => covered.has(route)) ||
      !addressed.some((step) => isWrite(methodOf(step)))
    )
      continue;
    for (let pass = 0, isStable = false; pass < PASSES_MAX && !isStable; pass++) {
      const [next] = (await inOneBoot([result.flow])) ?? [];
      if (next === undefined) return null;
      isStable = !next.dropped.some(({ isSent, method }) => isSent && isWrite(method));
      result = { flow: next.flow, dropped: [...result.dropped, ...next.dropped] };
    }
    all.push({ ...result, isDiscovered: true });
  }
  return all;
}
