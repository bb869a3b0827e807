/**
 * Implements the script functions that inject faults. They go through the nemesis, so results list these faults like
 * any other.
 */
import type { Injected } from "../../nemesis/execute/nemesis.ts";
import { PlanError, parsePlan } from "../../nemesis/parse-plan.ts";
import { shared } from "../../nemesis/kinds/fields.ts";
import type { StartFault } from "../../nemesis/execute/stage.ts";
import type { HeldMessage, OfferedMessage } from "../../sim/net/held.ts";
import { planContext } from "../resolve.ts";
import type { Run } from "../run.ts";
import type { Hold, Script } from "./script.ts";
import type { Steps } from "./steps.ts";

export type FaultVerbs = Pick<Script, "fault" | "isolate" | "kill" | "powerLoss" | "restart" | "heal" | "hold">;
type Filter = (message: OfferedMessage) => boolean;
type Given = Parameters<Script["fault"]>[0];

/**
 * The nominal duration of a script's fault, which lasts until the script ends it. The resolved plan has the real
 * duration.
 */
const YEAR_US = 365 * 86_400_000_000;
const DOWNING: readonly string[] = ["kill", "power-loss", "wipe", "stop", "group-crash", "upgrade"];

export function faultsOf(run: Run, steps: Steps): FaultVerbs {
  const { scenario, context, control, nemesis } = run;
  const active = new Set<Injected>();
  let count = 0;
  const inject = (given: Given, start?: StartFault): Injected => {
    const timed = Object.keys(shared).find((field) => field in given);
    if (timed) steps.refuse(`a script's fault has no "${timed}": it begins now, and t.fault returns what ends it`);
    const faults = [{ ...given, atUs: control.nowUs, forUs: YEAR_US, step: ++count }];
    try {
      const plan = parsePlan({ format: 1, faults }, planContext(scenario, context));
      const injected = nemesis.inject(plan.faults[0]!, start);
      active.add(injected);
      return injected;
    } catch (error) {
      if (!(error instanceof PlanError)) return steps.refuse((error as Error).message);
      return steps.refuse([error.path.replace(/^faults\[0\]\.?/, ""), error.problem].filter(Boolean).join(": "));
    }
  };
  const end = (fault: Injected): void => void (active.delete(fault) && fault.end());
  const begin = (text: string, given: Given, start?: StartFault): (() => void) => {
    steps.note(text);
    const fault = inject(given, start);
    return () => {
      steps.note(`end the ${given.kind}`);
      end(fault);
    };
  };
  const forEach = (verb: string, hosts: string[], act: (host: string) => void): void => {
    if (hosts.length === 0) steps.refuse("expected at least one host");
    steps.note(`${verb} ${hosts.join(", ")}`);
    for (const host of hosts) act(host);
  };
  return {
    fault: (fault) => begin(`inject ${fault.kind}`, fault),
    isolate: (...hosts) =>
      begin(`isolate ${hosts.join(", ")}`, { kind: "partition", shape: "halves", hosts, cutClients: true }),
    kill: (...hosts) => forEach("kill", hosts, (host) => inject({ kind: "kill", hosts: [host] })),
    powerLoss: (...hosts) =>
      forEach("cut the power of", hosts, (host) => inject({ kind: "power-loss", hosts: [host] })),
    restart(...hosts) {
      const downing = [...active].filter(({ kind }) => DOWNING.includes(kind));
      forEach("restart", hosts, (host) => {
        const own = downing.filter((fault) => fault.hosts.includes(host));
        // A program that has exited on its own is down without a fault to end, so boot it directly.
        const hasExited =
          own.length === 0 && control.hosts.some(({ name, state }) => name === host && state === "down");
        if (hasExited) control.boot(host);
        else for (const fault of own.length > 0 ? own : [inject({ kind: "kill", hosts: [host] })]) end(fault);
      });
    },
    heal() {
      steps.note("heal");
      for (const fault of active) end(fault);
    },
    hold(matches = () => true) {
      if (typeof matches !== "function") steps.refuse('expected a filter, as in t.hold(({ to }) => to === "n1")');
      return holdOf(run, steps, matches, (start) => begin("hold messages", { kind: "hold" }, start));
    },
  };
}

function holdOf({ control }: Run, steps: Steps, filter: Filter, begin: (start: StartFault) => () => void): Hold {
  const held = new Set<HeldMessage & OfferedMessage>();
  const returned = new Set<HeldMessage>();
  const types = new Set<string>();
  const waiting: (() => void)[] = [];
  const matches: Filter = (message) => {
    types.add(message.type);
    if (!filter(message)) return false;
    // Wake the script in a new event, so that it does not resume inside the receiving host's event.
    for (const wake of waiting.splice(0)) control.after(0, wake);
    return true;
  };
  const onChoice = (text: string): void => void steps.note(text);
  const release = begin((fault) =>
    control.network.holdMessages({ fault, held, matches, onChoice, onError: (error) => steps.fail(error) }),
  );
  const take = async (isWanted: Filter): Promise<HeldMessage> => {
    steps.hasObserved = true;
    for (; ; await new Promise<void>((wake) => waiting.push(wake)))
      for (const it of held) if (!returned.has(it) && isWanted(it) && returned.add(it)) return it;
  };
  const why = (): string => `\nmessage types since the hold began: ${[...types].join(", ") || "none"}`;
  return {
    get messages() {
      steps.hasObserved = true;
      return [...held];
    },
    next: (isWanted = () => true) => steps.wait("wait for a held message", () => take(isWanted), { why }),
    release,
  };
}
