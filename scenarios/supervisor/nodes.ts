/**
 * The programs of the nodes in the supervisor's scenarios. The scheduler's driver is wrapped to publish its calls to
 * monitors, to drop or repeat agents' reports, and to send delayed duplicates of commands.
 */
import type { AnswerRecord, CommandRecord, SupervisorRecords } from "../../checkers/supervisor/record.ts";
import type { Host, Program } from "../../sim/host.ts";
import { productionSettings } from "../../systems/etcd/open/settings.ts";
import {
  type AgentReport,
  agentDriver,
  type Driver,
  etcdAgent,
  resourceManager,
  type Scheduler,
  startScheduler,
} from "../../systems/supervisor/index.ts";
import { SMALL_LSM } from "../etcd/options-of.ts";
import { operated } from "./operator.ts";
import { MANAGER, SCHEDULER, type SupervisorContext } from "./settings.ts";
import { decoding } from "./wire.ts";

const ROUND_US = 60_000;
const CALL_US = 200_000;
const REPORT_US = 200_000;
const LATE_US_MAX = 3_000_000;
const SURVEYS_KEPT = 40;

export function programOf(name: string, context: SupervisorContext): Program {
  const program = plainProgramOf(name, context);
  return context.settings.isDecoding ? (host) => program(decoding(host)) : program;
}

function plainProgramOf(name: string, context: SupervisorContext): Program {
  if (name === SCHEDULER) return (host) => runScheduler(host, context);
  if (name === MANAGER) return resourceManager({ silenceUs: 3 * REPORT_US });
  const { snapshotCount, isOnDisk } = context.settings;
  const settings = productionSettings({ heartbeatUs: 80_000, electionTimeoutUs: 240_000, snapshotCount, isOnDisk });
  return etcdAgent({
    manager: MANAGER,
    reportEveryUs: REPORT_US,
    settings: { ...settings, requestTimeoutUs: 800_000, ...(isOnDisk ? { disk: SMALL_LSM } : {}) },
  });
}

async function runScheduler(host: Host, context: SupervisorContext): Promise<void> {
  const { size, reseedTimeoutUs, replaceTimeoutUs, fenceTimeoutUs } = context.settings;
  let scheduler: Scheduler | null = null;
  const inner = unreliable(host, agentDriver(host, { manager: MANAGER, timeoutUs: CALL_US }), context);
  const waitsFor = (): string => scheduler?.view().waitsFor ?? "";
  const driver = observed(
    host,
    operated(host, inner, waitsFor, context.settings.chaosUs + 1_000_000),
    () => scheduler?.view() ?? null,
  );
  const timing = { roundUs: ROUND_US, reseedTimeoutUs, replaceTimeoutUs, fenceTimeoutUs };
  scheduler = await startScheduler(host, { driver, size, ...timing });
}

function unreliable(host: Host, driver: Driver, { settings }: SupervisorContext): Driver {
  const { random } = host;
  const surveys: (readonly AgentReport[])[] = [];
  const twice =
    <Args extends unknown[], Result>(command: (...args: Args) => Promise<Result>) =>
    (...args: Args): Promise<Result> => {
      if (random.chance(settings.latePerMillion))
        host.timers.after(random.below(LATE_US_MAX), async () => void (await command(...args)));
      return command(...args);
    };
  return {
    ...driver,
    survey: async () => {
      const reports = await driver.survey();
      if (surveys.push(reports) > SURVEYS_KEPT) surveys.shift();
      const old = random.chance(settings.stalePerMillion) ? random.pick(surveys) : [];
      return [...reports.filter(() => !random.chance(settings.stalePerMillion)), ...old];
    },
    launch: twice(driver.launch),
    stop: twice(driver.stop),
    destroy: twice(driver.destroy),
    addLearner: twice(driver.addLearner),
    promote: twice(driver.promote),
    remove: twice(driver.remove),
  };
}

function observed(host: Host, driver: Driver, viewOf: () => SupervisorRecords["supervisor.round"]["view"]): Driver {
  const send = <T>(command: CommandRecord, call: () => Promise<T>): Promise<T> => {
    host.observe("supervisor.command", () => command);
    return call();
  };
  const observeReply = async <T>(call: Promise<T>, recordOf: (answer: NonNullable<T>) => AnswerRecord): Promise<T> => {
    const answer = await call;
    if (answer !== null && answer !== false) host.observe("supervisor.answer", () => recordOf(answer!));
    return answer;
  };
  return {
    peerUrlOf: driver.peerUrlOf,
    survey: () => {
      const nowUs = host.clock.monotonicUs();
      host.observe("supervisor.round", () => ({ nowUs, view: viewOf() }));
      return observeReply(driver.survey(), (reports) => ({ call: "survey", reports }));
    },
    launch: (task, start) => send({ call: "launch", task }, () => driver.launch(task, start)),
    stop: (task) => send({ call: "stop", task }, () => observeReply(driver.stop(task), () => ({ call: "stop", task }))),
    destroy: (task) =>
      send({ call: "destroy", task }, () => observeReply(driver.destroy(task), () => ({ call: "destroy", task }))),
    status: (task) => observeReply(driver.status(task), ({ hasLeader }) => ({ call: "status", task, hasLeader })),
    members: (via) => observeReply(driver.members(via), (members) => ({ call: "members", members })),
    addLearner: (via, task) => send({ call: "add", task }, () => driver.addLearner(via, task)),
    promote: (via, id) => send({ call: "promote", id }, () => driver.promote(via, id)),
    remove: (via, id) => send({ call: "remove", id }, () => driver.remove(via, id)),
  };
}
