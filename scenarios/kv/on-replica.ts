/**
 * A KV store written as a user of `seedbed/raft` would write it: any member serves any operation, and clients retry
 * only the writes that have a client id.
 */
import { mergeWatches } from "../../run/merge-watches.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Setting } from "../../run/settings.ts";
import type { Host, Program } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { refuseOperation } from "../../systems/kv/operation.ts";
import { ReplicaError } from "../../systems/raft/index.ts";
import { PIECE_BYTES } from "../../systems/raft/pieces.ts";
import { feature, has } from "../features.ts";
import { productionValueOf } from "../knobs.ts";
import { generationsOf, founderOf, lastGenerationServes, operateGenerations } from "../raft/replica/generations.ts";
import { HealthCheck } from "../raft/replica/health.ts";
import { openLedger } from "../raft/replica/ledger.ts";
import type { CheckedReplica } from "../raft/replica/model.ts";
import { watchObligations } from "../raft/replica/obligations.ts";
import { type Operated, operateReplica } from "../raft/replica/operator.ts";
import { callOptions, type Request, withRetries } from "../raft/replica/retries.ts";
import { replicaRaftOptions, snapshotsTaken } from "../raft/replica/snapshots.ts";
import { briefGoal } from "./goals.ts";
import { CLIENT_PORT, RAFT_PORT } from "./options.ts";
import type { KvContext, KvExtension } from "./settings.ts";
import { asKv } from "./workload.ts";

type Message = { readonly type: "request" | "reply"; readonly id: string; readonly body: Request | Outcome };
type Command = Request & { readonly throws?: true };
type State = {
  values?: { [key: string]: string | null };
  overhead?: number;
  founder?: string;
  twins?: { zero: number }[];
};

const codec = jsonCodec<Message>();

const REQUIRED = {
  ...{ hasMembershipChanges: [false], hasRepair: [false], hasUntidyData: [true] },
  ...{ hasLeaseReads: [false], hasStorageDrills: [false], hasStrays: [false], transferEveryUs: [0] },
  hasCommitNotices: [],
  ...{ sessions: [], sessionTtlUs: [], hasFollowerReads: [], hasLoyalClients: [], readsMax: [], batchBytesMax: [] },
};

function option(truePerMillion: number, about: string): Setting {
  return { kind: "boolean", truePerMillion, about: `with isReplica: ${about}` };
}

/**
 * Replaces the nodes and the clients. List it before the features that conflict with it, so that about a third of the
 * runs test the library's public API.
 */
export const onReplica: KvExtension = {
  settings: {
    changesReplicas: feature(
      250_000,
      "isReplica with hasMembershipChanges: every member is asked to change the group",
      {
        ...REQUIRED,
        ...{ isReplica: [true], hasMembershipChanges: [true] },
        ...{ nodes: [5, 4, 6, 7], hasPreVote: [true], hasCheckQuorum: [true] },
      },
    ),
    isReplica: feature(200_000, "the nodes are a store that a user has built on startReplica", REQUIRED),
    hasVersions: option(500_000, "operators deploy and roll back versions of the state machine"),
    hasProbes: option(500_000, "operators submit commands for which apply throws"),
    hasSnapshotTurns: option(300_000, "the state counts as large, so members take their snapshots in turns"),
    hasGrowingThreshold: option(200_000, "the number of entries between snapshots grows with the state"),
    hasSnapshotLimit: option(120_000, "during the faults, the state may be too large to send"),
    hasGenerations: option(350_000, "a second group, with a counter, is founded and restored several times"),
    floodsCounter: option(100_000, "a client of that counter exceeds the limits on calls, records and commands"),
    // In small pieces, each snapshot of the crowd's records would take tens of thousands of events.
    hasCrowd: feature(
      200_000,
      "with hasGenerations: the counter begins just below a limit of its deduplication records",
      { pieceBytes: [productionValueOf(PIECE_BYTES)] },
    ),
    crowd: { kind: "choice", of: ["clients", "results"], about: "with hasCrowd: which limit that is" },
  },
  goals: [
    briefGoal("a replica above its size limits", "kv.watcher-skipped", {
      ...{ isReplica: [true], hasLowLimits: [true], hasProbes: [true], hasSnapshotTurns: [true] },
      ...{ hasGenerations: [true], hasMembershipChanges: [false] },
    }),
    briefGoal(
      "a deploy in a changing group",
      "kv.state-migrated",
      { changesReplicas: [true], hasVersions: [true], hasProbes: [true], hasSnapshotLimit: [true] },
      { hasGrowingThreshold: [true], hasGenerations: [true], hasCrowd: [true], crowd: ["results"] },
    ),
    briefGoal(
      "more clients and calls than a replica keeps",
      "kv.calls-flood",
      { isReplica: [true], hasGenerations: [true], hasCrowd: [true], crowd: ["clients"], floodsCounter: [true] },
      { hasMembershipChanges: [false] },
    ),
  ],
  isOn: has("isReplica"),
  start(control, context, options) {
    const ledger = openLedger(control, context);
    const run = { context, ledger, health: new HealthCheck(control, ledger) };
    const generations = generationsOf(context, ledger);
    return {
      node: replicaNode(run, (host) => generations && operateGenerations(host, generations)),
      client: (host) => replicaClient(host, context),
      watch: () =>
        mergeWatches(
          { silently: [snapshotsTaken(control, ledger, context.settings)] },
          { eventually: [lastGenerationServes(generations)] },
          watchObligations(control, ledger, options),
        ),
    };
  },
};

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

function replicaNode(run: Operated, onStarted: (host: Host) => void): Program {
  const { settings } = run.context;
  // The ids of handled requests, kept across restarts. A request that the network duplicates is thus submitted only
  // once, so a second effect must be a bug in Raft.
  const seen = new Set<string>();
  return async (host) => {
    const timeoutUs = 2 * settings.attemptTimeoutUs;
    const apply = (state: State, command: Command): Outcome => {
      // A snapshot must keep what JSON would lose: -0, undefined, and that both elements are the same object.
      const [one, other] = (state.twins ??= Array(2).fill({ zero: -0, absent: undefined }));
      host.always(one === other && Object.is(one!.zero, -0) && "absent" in one!, "replica-keeps-state");
      return deliver(write(state, command), command);
    };
    const options = {
      port: RAFT_PORT,
      raft: replicaRaftOptions(settings),
      timeoutUs,
      initial: (): State => ({ founder: founderOf(host) }),
      apply,
    };
    const node = await operateReplica(host, run, options);
    onStarted(host);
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
      const limits = callOptions(host, op, random, run.ledger.isUnderFaults());
      const read = (): Promise<Outcome> =>
        isLocal ? replica.read(() => null).then(() => replica.readLocal(query)) : replica.read(query, limits);
      const call = (): Promise<Outcome> => (op.f === "get" ? read() : replica.submit(op, limits));
      const outcome = await settled(isAwkward() ? insideQuery(replica, call) : call());
      socket.send(from, { type: "reply", id, body: outcome });
    };
    const socket = host.net.open({ port: CLIENT_PORT, codec, onMessage });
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

function replicaClient(host: Host, { nodes, settings }: KvContext): Client {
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
    socket.send({ host: nodes[place % nodes.length]!, port: CLIENT_PORT }, { type: "request", id, body });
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
