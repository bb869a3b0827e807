/**
 * A KV store written as a user of `seedbed/raft` would write it: any member serves any operation, and clients retry
 * only the writes that have a client id.
 */
import type { Client, Outcome, PlannedOperation, Watch, WatchOptions } from "../../../run/scenario.ts";
import type { Control } from "../../../sim/control.ts";
import type { Host, Program } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import { jsonCodec } from "../../../systems/kit/json-codec.ts";
import { refuseOperation } from "../../../systems/kv/operation.ts";
import { ReplicaError } from "../../../systems/raft/index.ts";
import { type KvFeatures, watchFeatures } from "../../kv/features.ts";
import { watchHealth } from "./health.ts";
import { ledgerOf, openLedger } from "./ledger.ts";
import { founderOf, lastGenerationServes, operateGenerations } from "./generations.ts";
import type { CheckedReplica } from "./model.ts";
import { withObligations } from "./obligations.ts";
import { operateReplica } from "./operator.ts";
import { callOptions, type Request, withRetries } from "./retries.ts";
import { replicaRaftOptions, snapshotsTaken } from "./snapshots.ts";
import type { KvContext } from "../../kv/settings.ts";
import { asKv } from "../../kv/workload.ts";

type Message = { readonly type: "request" | "reply"; readonly id: string; readonly body: Request | Outcome };
type Command = Request & { readonly throws?: true };
type State = { values?: { [key: string]: string | null }; overhead?: number; founder?: string };

const PORT = 7001;
const codec = jsonCodec<Message>();

/**
 * Thrown on purpose by an `apply` or query callback after it has done its work. The callback's changes to the state
 * must persist.
 */
class ThrownOutcome extends Error {
  readonly outcome: Outcome;
  constructor(outcome: Outcome) {
    super("This callback throws on purpose.");
    this.outcome = outcome;
  }
}

function deliver(outcome: Outcome, { throws }: Command): Outcome {
  if (throws) throw new ThrownOutcome(outcome);
  return outcome;
}

function write(state: State, operation: PlannedOperation): Outcome {
  const { f, key } = asKv(operation);
  const { value } = operation;
  if (f !== "get" && f !== "put" && f !== "delete" && f !== "cas") refuseOperation(f, "the store on startReplica");
  state.values ??= Object.create(null);
  const [from, to] = (f === "cas" ? value : [null, value]) as [string | null, string | null];
  if (f === "cas" && (state.values![key] ?? null) !== from) return { type: "ok", result: false };
  state.values![key] = to;
  // Not a bug: an empty value makes this Infinity or NaN, so the state is not valid JSON until the next write. The
  // group must survive that.
  state.overhead = key.length / (to?.length ?? 1);
  return f === "cas" ? { type: "ok", result: true } : { type: "ok" };
}

export function replicaNode(context: KvContext, port: number): Program {
  const { settings } = context;
  // The ids of handled requests, kept across restarts. A request that the network duplicates is thus submitted only
  // once, so a second effect must be a bug in Raft.
  const seen = new Set<string>();
  return async (host) => {
    const timeoutUs = 2 * settings.attemptTimeoutUs;
    const apply = (state: State, command: Command): Outcome => deliver(write(state, command), command);
    const options = {
      port,
      raft: replicaRaftOptions(settings),
      timeoutUs,
      initial: (): State => ({ founder: founderOf(host) }),
      apply,
    };
    const node = await operateReplica(host, context, options);
    operateGenerations(host, context);
    const onMessage = async ({ id, body }: Message, from: { host: string; port: number }): Promise<void> => {
      if (seen.has(id)) return;
      seen.add(id);
      // Seed from the request rather than using `host.random`, so that a rerun with other timing makes the same choices
      // for the same operations. All attempts of a request thus submit the same command.
      const random = new Random(JSON.stringify(body), "awkward");
      const isAwkward = (): boolean => random.chance(100_000);
      const op: Command = { ...(body as Request), ...(isAwkward() && { throws: true }) };
      const settled = (call: Promise<Outcome>): Promise<Outcome> =>
        call.catch((error): Outcome => {
          // The error of a repeated command is a copy, which has lost its class.
          if (op.throws && (op.hasId ? error.outcome : error instanceof ThrownOutcome)) return error.outcome;
          if (!(error instanceof ReplicaError)) throw error;
          return { type: error.code === "indeterminate" ? "info" : "fail", error: error.code };
        });
      const query = ({ values }: State): Outcome => deliver({ type: "ok", value: values?.[op.key!] ?? null }, op);
      const { replica } = node;
      // Sometimes read through `readLocal`. Directly after a linearizable read, the local state is at least as recent
      // as that read.
      const isLocal = isAwkward();
      const limits = callOptions(host, op, random, ledgerOf(context).isUnderFaults());
      const read = (): Promise<Outcome> =>
        isLocal ? replica.read(() => null).then(() => replica.readLocal(query)) : replica.read(query, limits);
      const call = (): Promise<Outcome> => (op.f === "get" ? read() : replica.submit(op, limits));
      const outcome = await settled(isAwkward() ? insideQuery(replica, call) : call());
      socket.send(from, { type: "reply", id, body: outcome });
    };
    const socket = host.net.open({ port: PORT, codec, onMessage });
  };
}

/** Makes `call` from inside the query callback of a read, to test re-entrancy. Returns the result of `call`. */
async function insideQuery(
  replica: CheckedReplica<State, Command, Outcome>,
  call: () => Promise<Outcome>,
): Promise<Outcome> {
  let nested: Promise<Outcome> | undefined;
  // Attach a handler at once, because the nested call may reject before the read resolves.
  await replica.read(() => void (nested = call()).catch(() => {}));
  return nested!;
}

export function replicaClient(host: Host, { nodes, settings }: KvContext): Client {
  let count = 0;
  let place = host.random.below(nodes.length);
  let onReply = (_: Message): void => {};
  const socket = host.net.open({ port: 0, codec, onMessage: (reply) => onReply(reply) });
  const client = `${host.name}/${host.boot.incarnation}`;
  const send = async (body: Request): Promise<Outcome> => {
    const id = `${client}/${++count}`;
    let resolve: (outcome: Outcome) => void;
    const timer = host.timers.after(3 * settings.attemptTimeoutUs, () => resolve({ type: "info", error: "no reply" }));
    onReply = (reply) => (reply.id === id ? resolve(reply.body as Outcome) : undefined);
    socket.send({ host: nodes[place % nodes.length]!, port: PORT }, { type: "request", id, body });
    const outcome = await new Promise<Outcome>((settle) => (resolve = settle));
    timer.cancel();
    if (outcome.type !== "ok") place += 1;
    return outcome;
  };
  return {
    invoke: (operation) => {
      const hasId = operation.f !== "get" && host.random.chance(500_000);
      const request = { ...operation, client, number: count, hasId };
      return withRetries(host, request, (moves) => {
        if (moves) place += 1;
        return send(request);
      });
    },
  };
}

/**
 * Creates the monitors of the KV store that runs on `startReplica`. They use `snapshotsTaken` instead of the usual
 * check that snapshots are taken after healing. The usual check would fail if the last write left a state that cannot
 * be serialized.
 */
export function watchReplicas(control: Control, context: KvContext, options: WatchOptions): Watch {
  const settings = { ...context.settings, snapshotThresholdEntries: Infinity };
  const ledger = openLedger(control, context);
  watchHealth(control, ledger);
  const isSpare = (host: string): boolean => ledger.isSpare(host);
  const watch = watchFeatures(control, { ...context, settings }, options, settings as KvFeatures, isSpare);
  const silently = [...(watch.silently ?? []), snapshotsTaken(control, ledger, context.settings)];
  const eventually = [...(watch.eventually ?? []), lastGenerationServes(context)];
  return withObligations({ ...watch, silently, eventually }, control, ledger, options);
}
