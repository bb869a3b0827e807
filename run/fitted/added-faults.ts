/** Names the faults that a run got by default, although its test does not declare them, and how to leave them out. */
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { Extension } from "../extension.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";

/** Why a host gets a kind that is added only if its profile needs it. */
const REASONS: { readonly [kind in FaultKind]?: string } = {
  kill: "it keeps data in files",
  "power-loss": "it syncs its files",
  "kill-child": "it starts child processes",
};

type Added = { readonly kind: FaultKind; readonly host: string; readonly isLearned: boolean };

/** Returns one entry for each added kind that has had an effect. */
function addedIn({ scenario, control, context, nemesis }: Run): Added[] {
  const stats = nemesis.stats();
  const all = injectedFaults(control).flatMap(({ kind, hosts }) =>
    hosts.flatMap((host): Added | [] => {
      const when = scenario.faults.addedKinds?.[context.nodes.includes(host) ? host : CLIENTS]?.[kind];
      return when === undefined || !stats[kind]?.effective ? [] : { kind, host, isLearned: when === "learned" };
    }),
  );
  return all.filter(({ kind }, i) => all.findIndex((other) => other.kind === kind) === i);
}

const remedyOf = (kind: FaultKind): string => `faults: { except: ["${kind}"] }`;

function noteOf({ kind, host, isLearned }: Added): string {
  const why = isLearned ? `, because ${REASONS[kind]}` : "";
  return `${host} gets ${kind} by default${why}. If it need not survive that, give the test ${remedyOf(kind)}.`;
}

export function addedFaults({ faults }: Scenario): Extension | null {
  if (faults.addedKinds === undefined) return null;
  return {
    findings: (run) => ({ notes: addedIn(run).map(noteOf) }),
    remarks: (run) => addedIn(run).map(({ kind }) => ({ kind: "added-fault", subject: kind, remedy: remedyOf(kind) })),
  };
}
