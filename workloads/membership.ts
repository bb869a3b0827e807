/** `membership`: each participant has a view of who is alive. */
import type { PlainJson } from "../checkers/history.ts";
import { isSpared } from "../nemesis/reach.ts";
import type { Scenario } from "../run/scenario.ts";
import { assemble, participantKindsOf, spread } from "./assemble.ts";
import type { Awaitable, Definition } from "./definition.ts";
import type { Participant } from "./participant.ts";
import { polled } from "./polling.ts";

export type MembershipFunctions = {
  /** The host names of the participants that this one considers alive, with or without its own. */
  readonly view: () => Awaitable<Iterable<string>>;
};

export type MembershipDefinition = Definition<MembershipFunctions>;

/** After healing, all participants must see each other. One is then killed, and must leave every view. */
export function membership(definition: MembershipDefinition): Scenario {
  const ask = (participant: Participant<MembershipFunctions>) =>
    participant.read(
      (functions) => functions.view(),
      (view) => participant.listOf("view", view),
    );
  return assemble(definition, {
    workload: "membership",
    fields: {},
    signatures: { view: "" },
    killsParticipants: true,
    needsNoStorage: true,
    invoker: (participant) => () => ask(participant),
    scenario: {
      title: "live members see each other, and dead ones leave",
      operations: spread(5, () => ({ f: "read", value: null })),
      watch: (control, context) => {
        const stage = { control, context, definition };
        const { clients } = context;
        const problemWith = (views: ReadonlyMap<string, PlainJson>): string | null => {
          for (const [host, view] of views as ReadonlyMap<string, readonly string[]>) {
            const stray = view.find((name) => !views.has(name));
            const missing = [...views.keys()].filter((name) => name !== host && !view.includes(name));
            if (clients.includes(stray!)) return `${host} still sees ${stray}, which is dead.`;
            if (stray !== undefined) return `${host} sees ${JSON.stringify(stray)}, which is no participant's name.`;
            if (missing.length > 0) return `${host} does not see the live ${missing.join(", ")}.`;
          }
          return null;
        };
        const silently = [polled(stage, { name: "live-members-seen", ask, problemWith })];
        const mortals = clients.filter((host) => !isSpared(definition.faults?.spared, "kill", host));
        if (!participantKindsOf(definition, true).includes("kill") || mortals.length === 0) return { silently };
        const begin = (): readonly string[] => {
          const victim = control.random("victim").pick(mortals);
          control.host(victim).isHeldDown = true;
          control.kill(victim, "it must leave every view");
          return clients.filter((host) => host !== victim);
        };
        return { silently, eventually: [polled(stage, { name: "dead-members-leave", ask, problemWith, begin })] };
      },
    },
  });
}
