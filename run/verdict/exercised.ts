/** What a run had the chance to exercise, and whether it did. A campaign reports what happened in none of its runs. */
import type { Verdict } from "../../checkers/verdict.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { Topic } from "../../sim/channel.ts";
import type { Control } from "../../sim/control.ts";
import { HALF_OPEN, halfOpenNotes } from "./connections.ts";
import { denialNotes } from "./denials.ts";
import type { Happened } from "../result.ts";
import type { Scenario, ScenarioContext, Watch } from "../scenario.ts";

type Facts = {
  readonly control: Control;
  readonly context: ScenarioContext;
  readonly watch: Watch;
  /** Those that `watch` has subscribed to. */
  readonly topics: readonly Topic[];
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
};

export function exercisedIn(scenario: Scenario, facts: Facts): { happened?: Happened } {
  if (scenario.script?.search === false) return {};
  const happened = { ...watched(scenario, facts), ...faulted(scenario, facts), ...omitted(scenario, facts) };
  return Object.keys(happened).length === 0 ? {} : { happened };
}

function omitted({ leftOut }: Scenario, { control, context, verdicts }: Facts): Happened {
  if (leftOut === undefined) return {};
  const isTested = (unless: string): boolean =>
    unless === HALF_OPEN
      ? verdicts.some(({ verdict }) => verdict.kind !== "valid") && halfOpenNotes(control).length > 0
      : context.settings[unless] === true ||
        verdicts.some(({ name, verdict }) => name === unless && verdict.operations > 0);
  const untested = leftOut.filter(({ unless = "" }) => !isTested(unless));
  const moot = untested.filter(({ unless }) => unless === HALF_OPEN && control.network.connectionsOpened === 0);
  return {
    leftOut: untested.filter((each) => !moot.includes(each)).map(({ what }) => what),
    ...(moot.length > 0 && { inapplicable: moot.map(({ what }) => what) }),
  };
}

function watched({ optionalMonitors = [] }: Scenario, { control, watch, topics, verdicts }: Facts): Happened {
  // A run of episodes reports its own gaps.
  if (optionalMonitors === true || watch.episodes !== undefined) return {};
  const required = (watch.monitors ?? []).map(({ name }) => name).filter((name) => !optionalMonitors.includes(name));
  // A monitor that is unknown has said so itself.
  const judged = verdicts
    .filter(({ name, verdict }) => required.includes(name) && verdict.kind !== "unknown")
    .map(({ name, verdict }) => [name, verdict.kind === "invalid" || verdict.operations > 0] as const);
  const published = topics.map(({ kind, hasRecords }) => [kind, hasRecords === true] as const);
  const notes = [...judged, ...published].every(([, did]) => did) ? [] : denialNotes(control.world.properties);
  return {
    ...(judged.length > 0 && { monitors: Object.fromEntries(judged) }),
    ...(published.length > 0 && { channels: Object.fromEntries(published) }),
    ...(notes.length > 0 && { notes }),
  };
}

function faulted({ service, faults }: Scenario, { control, context: { clients } }: Facts): Happened {
  const injected = injectedFaults(control);
  const { connectionsOpened, connectionsBroken } = control.network;
  const hasConnections = injected.length > 0 ? connectionsOpened > 0 : connectionsBroken > 0;
  // The clients of an application are Seedbed's own.
  const areSpared = faults.clientKinds?.length === 0;
  const hasClients = clients.length > 0 && !areSpared && service === undefined && injected.length > 0;
  const isHit = injected.some(({ hosts }) => hosts.some((host) => clients.includes(host)));
  return {
    ...(hasConnections && faults.kinds.length > 0 && { connectionBroke: connectionsBroken > 0 }),
    ...(hasClients && { clientWasHit: isHit }),
  };
}
