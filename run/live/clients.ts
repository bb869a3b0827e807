/** The clients of a live run. They run in this process, each on a production host, and share one address. */
import * as path from "node:path";
import { openHost } from "../../runtime/real/index.ts";
import type { ClientStage } from "../clients/client-stage.ts";
import type { Client } from "../scenario.ts";
import { ScenarioError } from "../definition/scenario-error.ts";
import { Workload } from "../clients/workload.ts";
import { type LiveClock, TIMED_OUT, within } from "./clock.ts";
import type { LiveInput } from "./input.ts";
import { CLIENT_ADDRESS } from "./network.ts";

const OPERATION_US_MAX = 10_000_000;

type OnError = (error: unknown) => void;

export function operationUsMaxOf({ target }: LiveInput): number {
  return target.operationUsMax ?? OPERATION_US_MAX;
}

export function liveWorkload({ context, rate }: LiveInput, clock: LiveClock, onError: OnError): Workload {
  return new Workload(pacedStage(clock, Math.ceil((context.clients.length * 1e6) / rate), onError), context.clients);
}

/**
 * Returns a ClientStage that limits the rate: each client invokes at most one operation per tick. All clients share the
 * same ticks, so that operations overlap even at a low rate.
 */
export function pacedStage(
  clock: Pick<LiveClock, "nowUs" | "at" | "trace">,
  tickUs: number,
  onError: OnError,
): ClientStage {
  const cancels = new Map<string, () => void>();
  return {
    nowUs: () => clock.nowUs(),
    schedule: (host, afterUs, invoke) => {
      cancels.get(host)?.();
      const tick = Math.floor((clock.nowUs() + afterUs) / tickUs) + 1;
      cancels.set(host, clock.at(tick * tickUs, invoke));
    },
    uncaughtOf: () => onError,
    record: (host, { index: _index, timeUs, ...data }) => clock.trace(`client.${data.type}`, host, data, timeUs),
  };
}

export function openClients(input: LiveInput, folder: string, onError: OnError): Promise<Client[]> {
  const { context, scenario } = input;
  const timeUs = operationUsMaxOf(input);
  const open = async (name: string): Promise<Client> => {
    const directory = path.join(folder, name);
    const options = { name, directory, peers: context.addresses, address: CLIENT_ADDRESS, isClusterFirst: true };
    // Listening without a cluster key is safe here, because the address is in the run's own network namespace.
    const { host, ended } = await openHost({ ...options, acceptsOpenAccess: true });
    void ended.then(({ kind, reason }) => onError(new ScenarioError(`client(${name})`, `its host ${kind}: ${reason}`)));
    let client = scenario.client(host, context);
    return {
      invoke: async (operation) => {
        const outcome = await within(timeUs, () => client.invoke(operation));
        if (outcome !== TIMED_OUT) return outcome;
        // Replace the client, because the old one still has the timed-out operation outstanding.
        client = scenario.client(host, context);
        return { type: "info", error: `no outcome within ${timeUs / 1000} ms` };
      },
    };
  };
  return Promise.all(context.clients.map(open));
}
