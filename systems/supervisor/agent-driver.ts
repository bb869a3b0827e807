/** The Driver for machines that run `etcdAgent`. Each request for a member is sent to its agent, and names its task. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Address, Host } from "../../sim/host.ts";
import type { Driver, Task } from "./driver.ts";
import { AGENT_PORT, MANAGER_PORT, openCaller, peerUrlOf } from "./protocol.ts";

export type AgentDriverOptions = {
  /** The host of the resource manager. */
  readonly manager: string;
  /** The timeout of each call to an agent or the resource manager. Default: 2 s. */
  readonly timeoutUs?: number;
};

export function agentDriver(host: Host, { manager, timeoutUs = 2_000_000, ...rest }: AgentDriverOptions): Driver {
  refuseUnknown("agentDriver", rest, { names: "manager timeoutUs" });
  const call = openCaller(host, timeoutUs);
  const at = ({ agent }: Task): Address => ({ host: agent, port: AGENT_PORT });
  return {
    peerUrlOf,
    survey: async () => (await call({ host: manager, port: MANAGER_PORT }, { type: "survey" })) ?? [],
    launch: async (task, start) => void (await call(at(task), { type: "launch", task, start })),
    stop: (task) => call(at(task), { type: "stop", task }),
    destroy: async (task) => (await call(at(task), { type: "destroy", task })) === true,
    status: (task) => call(at(task), { type: "status", task }),
    members: (task) => call(at(task), { type: "members", task }),
    addLearner: async (task, added) => void (await call(at(task), { type: "add", task, peerUrl: peerUrlOf(added) })),
    promote: async (task, id) => void (await call(at(task), { type: "promote", task, id })),
    remove: async (task, id) => void (await call(at(task), { type: "remove", task, id })),
  };
}
