/**
 * The resource manager keeps the last report received from each agent, in memory. It guarantees neither that reports
 * are fresh nor that they are complete.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Program } from "../../sim/host.ts";
import type { AgentReport } from "./driver.ts";
import { MANAGER_PORT, supervisorCodec } from "./protocol.ts";

const AGENTS_MAX = 64;

export type ManagerOptions = {
  /** An agent that has not reported for this long is left out of surveys. Default: 3 s. */
  readonly silenceUs?: number;
};

export function resourceManager({ silenceUs = 3_000_000, ...rest }: ManagerOptions = {}): Program {
  refuseUnknown("resourceManager", rest, { names: "silenceUs" });
  return (host) => {
    const latest = new Map<string, { readonly report: AgentReport; readonly atUs: number }>();
    const socket = host.net.open({
      port: MANAGER_PORT,
      codec: supervisorCodec(),
      sync: true,
      onMessage: (message, from): void => {
        const nowUs = host.clock.monotonicUs();
        for (const [agent, { atUs }] of latest) if (nowUs - atUs > silenceUs) latest.delete(agent);
        if (message.type === "survey") {
          const answer = [...latest.values()].map(({ report }) => report);
          socket.send(from, { type: "answer", call: message.call, answer });
        } else if (message.type === "report" && (latest.size < AGENTS_MAX || latest.has(message.report.agent)))
          latest.set(message.report.agent, { report: message.report, atUs: nowUs });
      },
    });
  };
}
