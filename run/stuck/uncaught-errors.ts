/**
 * Decides whether a run continues after an uncaught error. The error fails the run in any case. But if the run ended
 * there, an error that the user cannot fix, such as one inside a package, would hide every other failure. So the host
 * restarts as under a supervisor, provided that the system must survive the loss of that host's memory. Otherwise the
 * checks would only report what follows from the crash.
 */
import { withAddedKinds } from "../../nemesis/added.ts";
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import { isSpared } from "../../nemesis/reach.ts";
import { LOOP_CRASHES } from "../../sim/crashes.ts";
import { VIOLATIONS_MAX } from "../../sim/properties.ts";
import { policyOf } from "../definition/fault-policy.ts";
import { clientHostsOf } from "../resolve.ts";
import type { Run } from "../run.ts";
import { endedByRefusal } from "../verdict/denials.ts";

const CRASHES = ["kill", "power-loss"] as const;

export class UncaughtErrors {
  /** True once the run has continued after an uncaught error. */
  hasContinued = false;
  /** The host whose uncaught error has ended the run because it may not be restarted, or null. */
  unsupervised: string | null = null;
  readonly #run: Run;
  /** The number of operations that had succeeded at each host's last error, and its errors since that number rose. */
  readonly #fruitless: Map<string, { readonly ok: number; readonly errors: number }> = new Map();

  constructor(run: Run) {
    this.#run = run;
  }

  /** Handles the error that was recorded last, by ending the run or by leaving the host to its supervisor. */
  handle(): void {
    const run = this.#run;
    const { host } = run.control.world.properties.uncaught.at(-1)!; // an error has just been recorded
    // Store the hosts in the input. They depend on the profile and on `--nemesis`, and a replay has neither.
    const { supervisedHosts = supervisedHostsOf(run) } = run.input;
    run.input = { ...run.input, supervisedHosts };
    if (!supervisedHosts.includes(host)) this.unsupervised = host;
    if (this.unsupervised !== null || this.#isHopeless(host)) run.stopEarly();
    else this.hasContinued = true;
  }

  /** True if a restart cannot lead the run to its checks, so that it would only show the same error again. */
  #isHopeless(host: string): boolean {
    const { control, workload, faultsEndUs } = this.#run;
    const { properties } = control.world;
    const { ok } = workload.counts;
    const before = this.#fruitless.get(host);
    const errors = before?.ok === ok ? before.errors + 1 : 1;
    this.#fruitless.set(host, { ok, errors });
    // While faults are active, they may be what keeps a program that has worked from starting.
    const cannotStart = control.nowUs === 0 || (errors >= LOOP_CRASHES && (ok === 0 || faultsEndUs !== null));
    return cannotStart || properties.uncaught.length === VIOLATIONS_MAX || endedByRefusal(properties) !== undefined;
  }
}

/**
 * Returns the hosts that the test allows to be killed, and those that keep no data. Scripts and episodes have none,
 * because their next steps expect the programs to run.
 */
function supervisedHostsOf({ scenario, context, isOfEpisodes }: Run): string[] {
  if (scenario.script !== undefined || isOfEpisodes) return [];
  const policy = policyOf(scenario.faults, context.settings);
  const { kinds, clientKinds = [], spared } = withAddedKinds(policy, context.nodes);
  const mayBeKilled = (host: string, allowed: readonly string[]): boolean =>
    CRASHES.some((kind) => allowed.includes(kind) && !isSpared(spared, kind, host));
  // A program that only passes calls on to others gets no kills by default, but has no data to lose either. Without a
  // profile, assume that only of the participants of a workload with servers.
  const isStateless = (role: string): boolean =>
    policy.profile === undefined
      ? role === CLIENTS && policy.addedKinds?.[role]?.kill === "learned"
      : policy.profile.stateless?.includes(role) === true;
  const ofClients = [...clientKinds, ...(policy.killsClients === true ? kinds : [])];
  return [
    ...context.nodes.filter((host) => isStateless(host) || mayBeKilled(host, kinds)),
    ...clientHostsOf(context).filter((host) => isStateless(CLIENTS) || mayBeKilled(host, ofClients)),
  ];
}
