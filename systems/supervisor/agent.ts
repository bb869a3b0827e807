/**
 * An agent runs the tasks (etcd members) of one machine. Its session number is its boot number. Tasks end with the
 * session, and each launch names a session, so a stopped task can never start again. That needs no record on disk, and
 * so holds even if the disk is lost.
 *
 * Observations: "supervisor.started" (checkers/supervisor/record.ts), and those of its nested hosts.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { DiskError, type Host, type Program } from "../../sim/host.ts";
import { EtcdError } from "../etcd/errors.ts";
import { make } from "../etcd/messages.ts";
import type { RunningMember } from "../etcd/open/member.ts";
import { productionSettings } from "../etcd/open/settings.ts";
import type { EtcdServerSettings } from "../etcd/server.ts";
import type { AgentReport, Task } from "./driver.ts";
import { MemberTask } from "./member-task.ts";
import { AGENT_PORT, type Answer, MANAGER_PORT, type Request, supervisorCodec } from "./protocol.ts";

export type AgentOptions = {
  /** The host of the resource manager. */
  readonly manager: string;
  /** The interval between the agent's reports to the resource manager. Default: 0.5 s. */
  readonly reportEveryUs?: number;
  /** The settings of the etcd members that this agent runs. Default: `productionSettings()`. */
  readonly settings?: EtcdServerSettings;
};

export function etcdAgent({
  manager,
  reportEveryUs = 500_000,
  settings = productionSettings(),
  ...rest
}: AgentOptions): Program {
  refuseUnknown("etcdAgent", rest, { names: "manager reportEveryUs settings" });
  return async (host) => {
    const agent = new Agent(host, settings);
    const socket = host.net.open({
      port: AGENT_PORT,
      codec: supervisorCodec(),
      onMessage: async (message, from): Promise<void> => {
        if (message.type === "answer" || message.type === "report") return;
        try {
          socket.send(from, { type: "answer", call: message.call, answer: await agent.answer(message) });
        } catch (error) {
          // Send no reply after a disk error, so that a temporarily unreadable log is not reported as lost.
          if (!(error instanceof DiskError)) throw error;
          host.log("Cannot read or delete the data of a task.", () => ({ error: error.message }));
        }
      },
    });
    for (;;) {
      socket.send({ host: manager, port: MANAGER_PORT }, { type: "report", report: agent.report() });
      await host.timers.sleep(reportEveryUs);
    }
  };
}

class Agent {
  readonly #host: Host;
  readonly #settings: EtcdServerSettings;
  readonly #tasks: Map<number, MemberTask> = new Map();
  /**
   * The highest task number seen. No launch at or below it is accepted, because the scheduler places a task on an agent
   * only after all earlier ones there have ended.
   */
  #highest = 0;

  constructor(host: Host, settings: EtcdServerSettings) {
    this.#host = host;
    this.#settings = settings;
  }

  report(): AgentReport {
    const ended = [...this.#tasks.values()].filter(({ hasEnded }) => hasEnded).map(({ task }) => task.number);
    return { agent: this.#host.name, session: this.#host.boot.incarnation, ended };
  }

  async answer(request: Request): Promise<Answer> {
    switch (request.type) {
      case "survey":
        return null;
      case "locate":
        return [...this.#tasks.values()].find(({ member }) => member !== null)?.task ?? null;
      case "launch": {
        const { task, start } = request;
        const isCurrent = task.session === this.#host.boot.incarnation;
        this.#host.sometimes(!isCurrent, "supervisor: an agent refuses a launch for an earlier session");
        if (isCurrent && task.number > this.#highest) this.#register(task).launch(start, this.#settings);
        return null;
      }
      case "stop":
        return await this.#register(request.task).stop();
      case "destroy":
        await this.#register(request.task).destroy();
        this.#tasks.delete(request.task.number);
        return true;
      default: {
        const member = this.#tasks.get(request.task.number)?.member ?? null;
        return member === null ? null : await askMember(member, request).catch(orNull);
      }
    }
  }

  #register(task: Task): MemberTask {
    const known = this.#tasks.get(task.number) ?? new MemberTask(this.#host, task);
    this.#tasks.set(task.number, known);
    this.#highest = Math.max(this.#highest, task.number);
    return known;
  }
}

function orNull(error: unknown): null {
  if (!(error instanceof EtcdError)) throw error;
  return null;
}

async function askMember({ node, gateway }: RunningMember, request: Request): Promise<Answer> {
  if (request.type === "status")
    return { hasLeader: node.leader !== 0, voters: node.configuration.voters.map(String), position: node.lastEntry };
  if (request.type === "members") {
    const { members } = await gateway.handle("cluster/member/list", make("MemberListRequest", {}));
    return members.map(({ ID, peerURLs: [peerUrl = ""], isLearner }) => ({ id: ID, peerUrl, isLearner }));
  }
  if (request.type === "add")
    await gateway.handle("cluster/member/add", { peerURLs: [request.peerUrl], isLearner: true });
  if (request.type === "promote") await gateway.handle("cluster/member/promote", { ID: request.id });
  if (request.type === "remove") await gateway.handle("cluster/member/remove", { ID: request.id });
  return null;
}
