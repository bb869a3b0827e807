/** The steps with which a script injects faults. They go through the nemesis, so results list them like any other. */
import type { Injected } from "../../nemesis/nemesis.ts";
import { parsePlan } from "../../nemesis/parse-plan.ts";
import { shared } from "../../nemesis/kinds/fields.ts";
import type { StartFault } from "../../nemesis/stage.ts";
import type { HeldMessage } from "../../sim/net/held.ts";
import { planContext } from "../resolve.ts";
import type { Run } from "../run.ts";
import type { Script } from "./script.ts";
import type { Steps } from "./steps.ts";

export type FaultVerbs = Pick<Script, "fault" | "isolate" | "kill" | "powerLoss" | "restart" | "heal" | "hold">;
type Given = Parameters<Script["fault"]>[0];

/** A script ends its faults itself. The resolved plan has their real durations. */
const YEAR_US = 365 * 86_400_000_000;
const DOWNING: readonly string[] = ["kill", "power-loss", "wipe", "stop", "group-crash", "upgrade"];

export function faultsOf(run: Run, steps: Steps, until: Script["until"]): FaultVerbs {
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
      return steps.refuse((error as Error).message.replace(/^.*?faults\[0\][.:] ?/, ""));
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
        // A program that has exited by itself is down without a fault.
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
      const [held, returned] = [new Set<HeldMessage>(), new Set<HeldMessage>()];
      const onChoice = (text: string): void => void steps.note(text);
      const release = begin("hold messages", { kind: "hold" }, (fault) =>
        control.network.holdMessages({ fault, held, matches, onChoice, onError: (error) => steps.fail(error) }),
      );
      return {
        get messages() {
          steps.hasObserved = true;
          return [...held];
        },
        next: (isWanted = () => true) =>
          until("a held message", () => [...held].find((it) => !returned.has(it) && isWanted(it) && returned.add(it))),
        release,
      };
    },
  };
}
