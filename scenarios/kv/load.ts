/**
 * The kv-load scenario. Members of `startReplica` with the default options submit a steady load on links of limited
 * bandwidth, which is above their capacity in some runs. The load outlasts the faults, and its throughput must return.
 * Clients meanwhile use a counter in the same group.
 */
import { linearizable } from "../../run/named-checks.ts";
import { linkOf } from "../../run/environment.ts";
import type { Client, Eventually, Outcome, Scenario, ScenarioContext } from "../../run/scenario.ts";
import { scenario } from "../../run/scenario.ts";
import { extended, type ScenarioExtension } from "../../run/scenario-extension.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { type ReplicaError, startReplica } from "../../systems/raft/index.ts";
import { floorsOf } from "../floors.ts";
import { listed } from "./index.ts";

const SETTINGS = {
  nodes: { kind: "choice", of: [3], about: "members of the group" },
  clients: { kind: "choice", of: [3], about: "client processes" },
  chaosUs: { kind: "integer", min: 3_000_000, max: 6_000_000, about: "length of the chaos phase" },
  latencyUs: { kind: "integer", min: 200, max: 10_000, isLogarithmic: true, about: "mean one-way latency of a link" },
  healing: { kind: "choice", of: ["all"], about: "every member that submits the load is healed" },
  commandBytes: { kind: "integer", min: 2_000, max: 12_000, isLogarithmic: true, about: "size of the load's commands" },
  capacity: { kind: "integer", min: 20, max: 50, about: "commands per second that a link carries" },
  loadPercent: { kind: "choice", of: [40, 70, 300], about: "the load, as a percentage of the capacity" },
  senders: { kind: "choice", of: [1, 1, 3], about: "members that share the load" },
} as const;

type Context = ScenarioContext<typeof SETTINGS>;
/** A client's request or a member's reply. A request without an `amount` is a read. */
type Message = {
  readonly type: "request" | "reply";
  readonly id: number;
  readonly amount?: number;
  readonly outcome?: Outcome;
};
/** The state of the background load: the times at which its commands have succeeded, and whether it has ended. */
type Load = { readonly control: Control; readonly successesUs: number[]; isOver: boolean };
type Sender = { submit(command: string): Promise<unknown> };

const RAFT_PORT = 7000;
const CLIENT_PORT = 7001;
const SECOND_US = 1_000_000;
const CLIENT_TIMEOUT_US = 6 * SECOND_US;
/**
 * The period over which throughput is measured. It exceeds a command's timeout, because an overloaded group can seem
 * healthy until its first commands time out.
 */
const MEASURED_US = 6 * SECOND_US;
/**
 * The required throughput, as a fraction of the offered load or of the links' capacity, whichever is lower. It is below
 * 1 because headers use bandwidth too.
 */
const SHARE_MIN = 0.75;
const WITHIN_US = 30 * SECOND_US;
const codec = jsonCodec<Message>();

/** Starts the load on each sender once its replica has started. */
const steadyLoad: ScenarioExtension<typeof SETTINGS> = {
  start(control, context) {
    const load: Load = { control, successesUs: [], isOver: false };
    return {
      node: async (host, program) => sendLoad(host, (await program(host)) as Sender, load, context),
      watch: () => ({ silently: [throughputReturns(load, context)] }),
    };
  },
};

export const kvLoad: Scenario = scenario(
  extended(
    {
      ...listed("kv-load"),
      settings: SETTINGS,
      node: (_name, context) => (host) => runMember(host, context),
      client: clientOf,
      operations: (random, { clients }) =>
        Array.from({ length: 60 }, () => ({
          process: random.below(clients.length),
          afterUs: random.between(1_000, 400_000),
          ...(random.chance(500_000) ? { f: "inc", value: random.between(1, 1_000) } : { f: "read", value: null }),
        })),
      livenessOperations: (process) => [{ process, afterUs: 0, f: "inc", value: 1 }],
      finalOperations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
      faults: { kinds: ["pause", "kill", "power-loss", "partition", "delay", "loss"] },
      network: ({ settings }) => ({
        link: { ...linkOf(settings), bytesPerSecond: settings.capacity * settings.commandBytes },
        // Make the TCP buffers about as large as those of the production host.
        stream: { sendBufferBytes: 2_000_000, receiveBufferBytes: 2_000_000 },
      }),
      checks: [linearizable("counter")],
      floors: floorsOf(10),
    },
    [steadyLoad],
  ),
);

async function runMember(host: Host, { nodes }: Context): Promise<Sender> {
  const replica = await startReplica(host, {
    members: nodes,
    port: RAFT_PORT,
    initial: () => ({ total: 0 }),
    apply: (state, command: number | string) => (state.total += typeof command === "number" ? command : 0),
  });
  const socket = host.net.open({
    port: CLIENT_PORT,
    codec,
    onMessage: async ({ id, amount }, from) => {
      const call: Promise<Outcome> =
        amount === undefined
          ? replica.read(({ total }) => total).then((value) => ({ type: "ok", value }))
          : replica.submit(amount).then((result) => ({ type: "ok", result }));
      const outcome = await call.catch(
        ({ code }: ReplicaError): Outcome => ({ type: code === "indeterminate" ? "info" : "fail", error: code }),
      );
      socket.send(from, { type: "reply", id, outcome });
    },
  });
  return replica;
}

async function sendLoad(host: Host, replica: Sender, load: Load, context: Context): Promise<void> {
  const { nodes, settings } = context;
  if (nodes.indexOf(host.name) >= settings.senders) return;
  const command = " ".repeat(settings.commandBytes);
  const pauseUs = Math.ceil((SECOND_US * settings.senders) / offeredRate(context));
  for (; !load.isOver; await host.timers.sleep(pauseUs))
    replica.submit(command).then(
      () => load.successesUs.push(load.control.nowUs),
      ({ code }: ReplicaError) => host.mark(`kv.load-${code}`),
    );
}

function clientOf(host: Host, { nodes }: Context): Client {
  let count = 0;
  let onReply = (_: Message): void => undefined;
  const socket = host.net.open({ port: 0, codec, onMessage: (reply) => onReply(reply) });
  return {
    invoke: ({ f, value }) =>
      new Promise((resolve) => {
        const id = ++count;
        const timer = host.timers.after(CLIENT_TIMEOUT_US, () => resolve({ type: "info", error: "no reply" }));
        onReply = (reply) => {
          if (reply.id !== id) return;
          timer.cancel();
          resolve(reply.outcome!);
        };
        const request = f === "read" ? { id } : { id, amount: value as number };
        socket.send({ host: host.random.pick(nodes), port: CLIENT_PORT }, { type: "request", ...request });
      }),
  };
}

/** Returns the commands per second that all members submit together. */
function offeredRate({ settings }: Context): number {
  return (settings.capacity * settings.loadPercent) / 100;
}

/**
 * Returns the liveness condition that the group's throughput recovers to `SHARE_MIN` of the offered load or of the
 * links' capacity, whichever is lower. The background load ends once the condition is met.
 */
function throughputReturns(load: Load, context: Context): Eventually {
  const wanted = Math.floor(
    (SHARE_MIN * Math.min(offeredRate(context), context.settings.capacity) * MEASURED_US) / 1e6,
  );
  const pending = (): string | null => {
    const fromUs = load.control.nowUs - MEASURED_US;
    const count = load.successesUs.length - 1 - load.successesUs.findLastIndex((us) => us < fromUs);
    load.isOver ||= fromUs >= chaosEndUs(context.settings) && count >= wanted;
    return load.isOver ? null : `${count} commands succeeded in the last ${MEASURED_US / 1e6} s, instead of ${wanted}`;
  };
  return { name: "throughput-returns", withinUs: WITHIN_US, pending };
}
