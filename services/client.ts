/** The client hosts of an application. They send its requests, and run the operations that check its final state. */
import { guestClient } from "../servers/index.ts";
import type { Host } from "../sim/host.ts";
import type { Client, Outcome, PlannedOperation } from "../run/scenario.ts";
import { Connections, hostWith } from "./simulated/connections.ts";
import type { Application } from "./definition.ts";
import { type Executions, flowOf, performFlow } from "./flows/client.ts";
import type { Flow } from "./flows/flow.ts";
import type { ClientOptions } from "./default-client/http-client.ts";
import { QUERY, query } from "./invariants.ts";
import type { Layout } from "./layout.ts";
import type { Supervisor } from "./simulated/supervisor.ts";
import { clientRequests, SETTLE } from "./workload.ts";

export const CLIENT_TIMEOUT_MS = 2_000;
const POLL_US = 50_000;
/**
 * Pause after an operation that did not succeed, so that a client does not call a service that is down thousands of
 * times.
 */
const AFTER_ERROR_US = 250_000;

/** The state that all hosts of one run share. */
export type RunState = {
  readonly supervisor: Supervisor;
  readonly busyClients: Set<string>;
  readonly executions: Executions;
};

export function clientOf(
  application: Application,
  layout: Layout,
  flows: readonly Flow[],
  { startupUs, settleUs }: { readonly startupUs: number; readonly settleUs: number },
): (host: Host, state: RunState) => Client {
  const { client, invariants = [], requests = {} } = application;
  const { dns } = layout;
  const options = (): ClientOptions => ({
    requests: clientRequests(application, layout),
    timeoutMs: CLIENT_TIMEOUT_MS,
  });
  const boot =
    client === undefined
      ? guestClient(HTTP_CLIENT, { dns, argv: [JSON.stringify(options())] })
      : guestClient(client, { dns });
  return (host, { supervisor, busyClients, executions }) => {
    busyClients.delete(host.name);
    const bootUs = host.clock.monotonicUs();
    const { net } = new Connections(host, layout);
    const sender: Client | null = Object.keys(requests).length === 0 ? null : boot(hostWith(host, { net }));
    const perform = async (operation: PlannedOperation): Promise<Outcome> => {
      if (operation.f === SETTLE) {
        if (!supervisor.isReady) return { type: "fail", error: supervisor.pending };
        while (busyClients.size > 1) await host.timers.sleep(POLL_US);
        if (invariants.length > 0) await host.timers.sleep(settleUs);
        return { type: "ok" };
      }
      const invariant = operation.f === QUERY ? invariants.find(({ name }) => name === operation.key) : undefined;
      if (invariant !== undefined) return { type: "ok", result: await query(host, layout, invariant, supervisor) };
      while (!supervisor.isReady && host.clock.monotonicUs() < bootUs + startupUs) await host.timers.sleep(POLL_US);
      const flow = flowOf(flows, operation);
      if (flow !== undefined)
        return performFlow(
          { host, layout, supervisor, timeoutUs: CLIENT_TIMEOUT_MS * 1000 },
          flow,
          executions,
          operation,
        );
      return sender?.invoke(operation) ?? { type: "fail", error: "the scenario has no such request" };
    };
    return {
      invoke: async (operation) => {
        busyClients.add(host.name);
        let outcome: Outcome | undefined;
        try {
          outcome = await perform(operation);
          return outcome;
        } finally {
          if (outcome?.type !== "ok") await host.timers.sleep(AFTER_ERROR_US);
          busyClients.delete(host.name);
        }
      },
    };
  };
}

const HTTP_CLIENT = new URL(
  `./default-client/http-client.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`,
  import.meta.url,
);
