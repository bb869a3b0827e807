/** The faults that a composition gets by default: on each host, those that every part would get there. */
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { type AddedKinds, allAddedKinds, isSpared } from "../../nemesis/reach.ts";
import type { FaultPolicy, RestartTrial } from "../definition/fault-policy.ts";
import type { Part } from "./part.ts";

type When = AddedKinds[string][FaultKind];
type Composed = { readonly [field in "addedKinds" | "trials" | "uncrashed"]: FaultPolicy[field] };

/** Merges the added kinds and the trials of the parts' `policies`. `declared` has the kinds that all parts declare. */
export function composeAdded(
  parts: readonly Part[],
  policies: readonly FaultPolicy[],
  declared: Required<Pick<FaultPolicy, "kinds" | "clientKinds">>,
): Composed {
  const kinds = [...new Set(policies.flatMap((it) => allAddedKinds(it.addedKinds)))];
  const inherited = policies.flatMap(({ uncrashed = [] }) => uncrashed);
  if (kinds.length === 0 && inherited.length === 0)
    return { addedKinds: undefined, trials: undefined, uncrashed: undefined };
  // A part whose nodes are its clients runs its participants on the composition's clients, and nothing on the nodes.
  const roleIn = (i: number, host: string): string | null =>
    parts[i]!.scenario.nodesAreClients !== true ? host : host === CLIENTS ? "n1" : null;
  const whensOf = (host: string, kind: FaultKind): When[] =>
    policies.flatMap((policy, i) => {
      const role = roleIn(i, host);
      return role === null ? [] : [whenIn(policy, role, kind)];
    });
  const whenOf = (host: string, kind: FaultKind): When => {
    const all = whensOf(host, kind);
    const isDeclared = (host === CLIENTS ? declared.clientKinds : declared.kinds).includes(kind);
    if (isDeclared || all.includes(undefined)) return undefined;
    return (["learned", "durable", "always"] as const).find((when) => all.includes(when));
  };
  const hosts = [...new Set([...policies.flatMap((it) => Object.keys(it.addedKinds ?? {})), CLIENTS])];
  const addedTo = (host: string): AddedKinds[string] =>
    Object.fromEntries(kinds.map((kind) => [kind, whenOf(host, kind)]).filter(([, when]) => when !== undefined));
  const addedKinds = Object.fromEntries(hosts.map((host) => [host, addedTo(host)]));
  const ofParts = policies.flatMap(({ trials = [] }, i) =>
    parts[i]!.scenario.nodesAreClients ? trials.map((trial) => ({ ...trial, hosts: [CLIENTS] })) : trials,
  );
  const refused = hosts.filter((host) => whensOf(host, "kill").includes("durable") && !addedKinds[host]!.kill);
  return { addedKinds, trials: joined(ofParts), uncrashed: [...new Set([...inherited, ...refused])] };
}

function whenIn({ kinds, clientKinds = [], spared, addedKinds }: FaultPolicy, role: string, kind: FaultKind): When {
  const isDeclared = (role === CLIENTS ? clientKinds : kinds).includes(kind) && !isSpared(spared, kind, role);
  return isDeclared ? "always" : addedKinds?.[role]?.[kind];
}

/** Joins the trials that share a host, because the parts on one host run in one process. */
function joined(trials: readonly RestartTrial[]): RestartTrial[] {
  return trials.reduce<RestartTrial[]>((done, trial) => {
    const sharing = [...done.filter(({ hosts }) => hosts.some((host) => trial.hosts.includes(host))), trial];
    const hosts = [...new Set(sharing.flatMap((each) => each.hosts))];
    const isAdvisory = sharing.every((each) => each.isAdvisory);
    return [...done.filter((each) => !sharing.includes(each)), { hosts, isAdvisory }];
  }, []);
}
