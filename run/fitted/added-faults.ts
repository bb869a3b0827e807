/** Reports the fault kinds that a ready workload injected by default, and how the test can turn them off. */
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { Extension } from "../extension.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";

/** For each fault kind that depends on the profile, the reason that is shown for injecting it on a host. */
const REASONS: { readonly [kind in FaultKind]?: string } = {
  kill: "it keeps data in files",
  "power-loss": "it syncs its files",
  "kill-child": "it starts child processes",
};

type Added = { readonly kind: FaultKind; readonly host: string; readonly isLearned: boolean };

/** Returns one entry for each fault kind that was enabled by default and has had an effect in the run. */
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
