/** The `membership` workload: each participant has a view of which members are alive. */
import type { PlainJson } from "../checkers/history.ts";
import { isSpared } from "../nemesis/reach.ts";
import { running } from "../run/minority.ts";
import type { Scenario } from "../run/scenario.ts";
import { assemble } from "./assemble.ts";
import type { Awaitable, Definition } from "./definition.ts";
import { observingReads, READS } from "./load.ts";
import { participantKindsOf } from "./faults.ts";
import type { Participant } from "./participant.ts";
import { type Problem, polled } from "./polling.ts";

export type MembershipFunctions = {
  /** Returns the host names of the participants that this participant considers alive, with or without its own name. */
  readonly view: () => Awaitable<Iterable<string>>;
};

export type MembershipDefinition = Definition<MembershipFunctions>;

/**
 * Builds a scenario that tests group membership. After healing, all participants must see each other. One is then
 * killed, and must disappear from every view.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { productionOptions, startMembership } from "seedbed/membership";
 * import { membership } from "seedbed/workloads";
 *
 * export const gossip = membership({
 *   participant: async (host, { peers }) => {
 *     const node = await startMembership(host, productionOptions(peers));
 *     const alive = () => node.members().filter(({ status }) => status === "alive");
 *     return { view: () => alive().map(({ name }) => name) };
 *   },
 * });
 * ```
 */
export function membership(definition: MembershipDefinition): Scenario {
  const ask = (participant: Participant<MembershipFunctions>) =>
    participant.read(
      (functions) => functions.view(),
      (view) => participant.listOf("view", view),
    );
  return assemble(definition, {
    workload: "membership",
    fields: {},
    operationNames: ["read"],
    writes: [],
    signatures: { view: "" },
    lastWrites: {},
    killsParticipants: true,
    measuresTime: true,
    needsNoStorage: true,
    isSerial: true,
    runsWithoutCalls: true,
    comparesBeforeKill: true,
    usualCalls: READS,
    invoker: (participant) => () => ask(participant),
    scenario: {
      title: "live members see each other, and dead ones leave",
      operations: observingReads,
      watch: (control, context) => {
        const stage = { control, context, definition };
        const { clients } = context;
        const problemWith = (views: ReadonlyMap<string, PlainJson>): Problem | null => {
          const problems = [...views].flatMap(([host, view]) =>
            problemsOf(host, view as string[], [...views.keys()], clients),
          );
          return problems[0] === undefined ? null : { ...problems[0], kinds: problems.flatMap(({ kinds }) => kinds) };
        };
        const silently = [polled(stage, { name: "live-members-seen", ask, problemWith })];
        const killable = clients.filter((host) => !isSpared(definition.faults?.spared, "kill", host));
        if (!participantKindsOf(definition, true).includes("kill") || killable.length === 0) return { silently };
        const begin = (): readonly string[] => {
          // If a participant is already down, kill none, because losing another could break the majority.
          if (running(control, clients).length < clients.length) return running(control, clients);
          const victim = control.random("victim").pick(killable);
          control.host(victim).isHeldDown = true;
          control.kill(victim, "it must leave every view");
          return clients.filter((host) => host !== victim);
        };
        return { silently, eventually: [polled(stage, { name: "dead-members-leave", ask, problemWith, begin })] };
      },
    },
  });
}

function problemsOf(host: string, view: readonly string[], live: readonly string[], all: readonly string[]): Problem[] {
  const [actual, expected] = [view, live].map((names) => new Set(names.filter((name) => name !== host)));
  const problem = (text: string, other: string, kind: string): Problem => ({
    text,
    about: [host, other],
    differences: [{ about: `${host}'s view of the others`, actual, expected }],
    kinds: [kind],
  });
  const strays = view
    .filter((name) => !live.includes(name))
    .map((name) =>
      all.includes(name)
        ? problem(`${host} still sees ${name}, which is dead.`, name, "a view has a dead member")
        : problem(
            `${host} sees ${JSON.stringify(name)}, which is no participant's name.`,
            name,
            "a view has an unknown name",
          ),
    );
  const missing = live.filter((name) => name !== host && !view.includes(name));
  const text = `${host} does not see the live ${missing.join(", ")}.`;
  return missing[0] === undefined ? strays : [...strays, problem(text, missing[0], "a view lacks a live member")];
}
