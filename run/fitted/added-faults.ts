/**
 * Reports the fault kinds that a test got by default, with the way to turn each off, and the crashes that its trial runs
 * have left undecided or untested.
 */
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { acceptsGap } from "../definition/floors.ts";
import type { Extension } from "../extension.ts";
import type { Remark } from "../result.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";
import { findingsOf } from "./restarts.ts";

/** For each fault kind that depends on the program, the reason that is shown for injecting it on a host. */
const REASONS: { readonly [kind in FaultKind]?: string } = {
  "power-loss": "it syncs its files",
  "kill-child": "it starts child processes",
};

/** The words that every note on such a fault has. */
export const BY_DEFAULT = "by default";

type Added = { readonly kind: FaultKind; readonly host: string; readonly isOfTest: boolean };

/** Returns one entry for each fault kind that was enabled by default and has had an effect in the run. */
function addedIn({ scenario, control, context, nemesis }: Run): Added[] {
  const stats = nemesis.stats();
  const all = injectedFaults(control).flatMap(({ kind, hosts }) =>
    hosts.flatMap((host): Added | [] => {
      const when = scenario.faults.addedKinds?.[context.nodes.includes(host) ? host : CLIENTS]?.[kind];
      return when === undefined || !stats[kind]?.effective ? [] : { kind, host, isOfTest: when === "durable" };
    }),
  );
  return all.filter(({ kind }, i) => all.findIndex((other) => other.kind === kind) === i);
}

function noteOf({ service }: Scenario, { kind, host, isOfTest }: Added): string {
  if (isOfTest) return `${host} gets ${kind} ${BY_DEFAULT}, because the field durable of the test includes it.`;
  const why = REASONS[kind] === undefined ? "" : `, because ${REASONS[kind]}`;
  const field = service === undefined ? `faults: { except: ["${kind}"] }` : `a list of faults without "${kind}"`;
  return `${host} gets ${kind} ${BY_DEFAULT}${why}. If it need not survive that, give the test ${field}.`;
}

/** Returns the remark by which a campaign learns that it must not pass (campaign/summary/gaps.ts), if there is a reason. */
function undecidedIn({ scenario, context }: Run): Remark[] {
  const open = findingsOf(scenario.faults).filter(({ kind }) => kind !== "untested" && context.settings.hasFaults);
  const [whom, data] = scenario.faults.kindsOfParts ? ["each part", "its data"] : ["the test", "the data"];
  const toDecide = `Give ${whom} durable: true if ${data} must survive a restart, and otherwise durable: false`;
  const remedy = open.some(({ kind }) => kind === "undecided") ? toDecide : "Run more seeds to repeat that failure";
  const subject = open.map(({ text }) => text).join("; ");
  return open.length === 0 ? [] : [{ kind: "undecided-crashes", subject, remedy }];
}

/** Returns the same kind of remark if a composition never crashes a host on which one of its parts must keep data. */
function uncrashedIn({ scenario, context }: Run): Remark[] {
  const { uncrashed = [], kinds, clientKinds = [] } = scenario.faults;
  const hosts = uncrashed.filter(
    (host) => !(host === CLIENTS ? clientKinds : kinds).includes("kill") && !acceptsGap(scenario, "crashes", host),
  );
  const subject = `one part must keep its data on ${hosts.join(", ")}, but another part allows no crash there`;
  const remedy = 'Test the durable part alone, and give the composition acceptedGaps: ["crashes"]';
  return hosts.length > 0 && context.settings.hasFaults ? [{ kind: "undecided-crashes", subject, remedy }] : [];
}

export function addedFaults(scenario: Scenario): Extension | null {
  if (scenario.faults.addedKinds === undefined) return null;
  const remedy = scenario.service === undefined ? "faults.except leaves a kind out" : "faults lists the kinds";
  return {
    setUp({ control }) {
      for (const { kind, text } of findingsOf(scenario.faults))
        if (kind === "untested") control.world.properties.leftOut.add(text);
    },
    findings: (run) => ({ notes: addedIn(run).map((added) => noteOf(scenario, added)) }),
    remarks: (run) => [
      ...addedIn(run).flatMap(({ kind, isOfTest }): Remark | [] =>
        isOfTest ? [] : { kind: "added-fault", subject: kind, remedy },
      ),
      ...undecidedIn(run),
      ...uncrashedIn(run),
    ],
  };
}
