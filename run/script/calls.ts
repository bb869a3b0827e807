/** Implements the script functions that wait, or that call code on hosts, such as `t.sleep`, `t.on` and `t.invoke`. */
import { showValue, suggestion } from "../../nemesis/issue.ts";
import type { fetchClient } from "../../runtime/guests/fetch/client.ts";
import { handleOf } from "../../sim/handles.ts";
import type { Host } from "../../sim/host.ts";
import { simulatedClients } from "../clients/client-stage.ts";
import { readyOperations } from "../definition/optional-parts.ts";
import { requireOperations } from "../definition/return-checks.ts";
import type { Run } from "../run.ts";
import type { FaultVerbs } from "./faults.ts";
import type { Script, ScriptResponse } from "./script.ts";
import type { Steps } from "./steps.ts";

type Fetcher = typeof fetchClient;

/** A script's record of a host's latest boot. `handle` is what its program returned. */
export type Boot = { readonly host: Host; isReady: boolean; handle?: unknown; fetcher?: ReturnType<Fetcher> };

const POLL_US = 10_000;
/**
 * How long `t.on` waits for a program's exports before it runs the task without them. A top-level `await` may never
 * end, and the task may need only the host.
 */
const EXPORTS_US = 10_000_000;

export function callsOf(run: Run, steps: Steps, boots: ReadonlyMap<string, Boot>): Omit<Script, keyof FaultVerbs> {
  const { control, context, workload, watch } = run;
  const hosts = control.hosts.map(({ name }) => name);
  const running = new Set<{ readonly name: string; readonly reject: (error: Error) => void }>();
  control.onLifecycle((host, change) => {
    for (const { name, reject } of running)
      if (name === host && change === "down") control.after(0, () => reject(new Error(`${name} went down`)));
  });
  const lookAt = (what: string, name: string, known: readonly string[]): void => {
    steps.hasObserved = true;
    if (known.includes(name)) return;
    const next = known.length === 0 ? "The scenario has none." : suggestion(String(name), known, `The ${what}s`);
    steps.refuse(`there is no ${what} ${showValue(name)}. ${next}`);
  };
  const requireTime = (us: number): void => {
    if (!Number.isSafeInteger(us) || us < 0) steps.refuse(`expected whole microseconds, found ${showValue(us)}`);
  };
  const readyBoot = (name: string): Boot | undefined => {
    const boot = boots.get(name);
    return boot?.isReady && boot.host.boot.incarnation === control.host(name).incarnation?.number ? boot : undefined;
  };
  const handleIn = ({ host, handle }: Boot): unknown =>
    handle === undefined && handleOf(host).isScripted ? handleOf(host).read?.() : handle;
  const isStarting = (boot: Boot): boolean | undefined =>
    handleOf(boot.host).isScripted && handleOf(boot.host).isExpected && handleIn(boot) === undefined;
  const on = <R>(text: string, name: string, task: (boot: Boot) => R, exportsDueUs = 0): Promise<Awaited<R>> => {
    lookAt("host", name, hosts);
    if (control.stateOf(name) === "down") steps.refuse(`${name} is down, so nothing can run on it: restart it first`);
    const work = (): Promise<Awaited<R>> => {
      let call: Parameters<typeof running.add>[0];
      return new Promise<Awaited<R>>((resolve, reject) => {
        running.add((call = { name, reject }));
        const attempt = async (): Promise<void> => {
          const boot = readyBoot(name);
          if (boot === undefined || (control.nowUs < exportsDueUs && isStarting(boot))) return schedule(POLL_US);
          const result = await task(boot);
          // Ignore the result if the process has exited meanwhile: its code still runs to the end of the current event.
          if (readyBoot(name) === boot) resolve(result);
        };
        const schedule = (afterUs: number): void =>
          simulatedClients(control).schedule(name, afterUs, () => void attempt().catch(reject));
        schedule(0);
      }).finally(() => running.delete(call));
    };
    const why = (): string => (readyBoot(name) ? "" : `: ${name}'s program has not returned`);
    return steps.wait(text, work, { why, isCall: true });
  };
  let fetcher: Fetcher;
  return {
    nodes: context.nodes,
    clients: context.clients,
    settings: context.settings,
    get nowUs() {
      return control.nowUs;
    },
    sleep(delayUs) {
      requireTime(delayUs);
      return steps.wait(`sleep ${delayUs / 1000} ms`, () => steps.sleep(delayUs), { withinUs: delayUs, isSleep: true });
    },
    until(what, probe, withinUs) {
      if (typeof probe !== "function") steps.refuse('expected t.until("what it waits for", () => …)');
      requireTime(withinUs ?? 0);
      steps.hasObserved = true;
      const poll = async (): Promise<never> => {
        for (; ; await steps.sleep(POLL_US)) {
          const value = await probe();
          if (value) return value as never;
        }
      };
      return steps.wait(`wait for ${what}`, poll, { withinUs });
    },
    on: (node, task) =>
      on(`call on ${node}`, node, (boot) => task(handleIn(boot), boot.host), control.nowUs + EXPORTS_US),
    peek(node) {
      lookAt("host", node, hosts);
      const boot = readyBoot(node);
      if (boot !== undefined && "handle" in boot && handleIn(boot) === undefined && !isStarting(boot))
        steps.refuse(`${node} has no handle, because its program returned nothing`);
      return boot && handleIn(boot);
    },
    target(name) {
      lookAt("target", name, Object.keys(watch.targets ?? {}));
      return watch.targets![name]!();
    },
    invoke(client, given) {
      lookAt("client", client, context.clients);
      const operation = { value: null, ...given, process: context.clients.indexOf(client), afterUs: 0 };
      requireOperations([operation], "t.invoke", context.clients.length);
      // Reject an unknown operation name here, because the client of a ready workload would treat it as one of its own.
      const operationNames = readyOperations(run.scenario);
      if (operationNames?.includes(operation.f) === false)
        steps.refuse(`there is no operation ${showValue(operation.f)}. The workload has ${operationNames.join(", ")}.`);
      const text = `${[operation.f, operation.key ?? []].flat().join(" ")} by ${client}`;
      return on(text, client, async () => {
        const { type, value, result, error } = await workload.invokeNow({
          ...operation,
          ...(operationNames && { isScripted: true }),
        });
        if (type !== "ok") throw Object.assign(new Error(`${text} ended with ${type}: ${error}`), { type });
        return result ?? value;
      });
    },
    fetch(url, { from = context.clients[0] ?? context.nodes[0]!, ...init } = {}) {
      lookAt("host", new URL(url).hostname, hosts);
      // Load the fetch client lazily: every scenario imports this file, and few need the guest runtime.
      steps.loading = async () => {
        fetcher ??= (await import("../../runtime/guests/fetch/client.ts")).fetchClient;
      };
      control.world.pause();
      return on(`${init.method ?? "GET"} ${url}`, from, async (boot) => {
        const response: ScriptResponse = await (boot.fetcher ??= fetcher(boot.host)).invoke({ url, init });
        const reading = `read from ${url}`;
        return {
          ...response,
          read: () => on(reading, from, response.read),
          text: () => on(reading, from, response.text),
        };
      });
    },
  };
}
