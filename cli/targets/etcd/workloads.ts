/**
 * The workloads of the etcd targets of `seedbed live`. Most reuse the operations and checks of the simulated etcd
 * store.
 */
import { type Fields, plain, textOf } from "../../../checkers/etcd/requests.ts";
import type { LiveTarget, LiveWorkload } from "../../../run/live/index.ts";
import type { Check, PlannedOperation } from "../../../run/scenario.ts";
import { livenessOf } from "../../../scenarios/etcd/base.ts";
import {
  etcdLeases,
  etcdLinearizable,
  etcdLocks,
  etcdMembersAgree,
  etcdWatches,
} from "../../../scenarios/etcd/checks.ts";
import { type Direct, EtcdProcess } from "../../../scenarios/etcd/client.ts";
import { ALL_KEYS } from "../../../scenarios/etcd/keys.ts";
import type { Knowledge } from "../../../scenarios/etcd/knowledge.ts";
import { lockOperations } from "../../../scenarios/etcd/lease.ts";
import { messageOf } from "../../../scenarios/etcd/message-of.ts";
import { ETCD_SETTINGS, type EtcdContext } from "../../../scenarios/etcd/settings.ts";
import type { EtcdStub } from "../../../scenarios/etcd/stub.ts";
import { txnOperations } from "../../../scenarios/etcd/txn.ts";
import { watchOperations } from "../../../scenarios/etcd/watch-parts.ts";
import { etcdOperations, WATCHERS } from "../../../scenarios/etcd/workload.ts";
import type { Random } from "../../../sim/random.ts";
import { METHODS, type Method } from "../../../systems/etcd/handler.ts";
import { adapted } from "./adapted.ts";
import { CLIENT_SETTINGS, stubOf } from "./cluster.ts";
import { guardedSetWorkload } from "./guarded-set.ts";
import { registerWorkload } from "./register.ts";

const WATCH_TO_END_US = 20_000_000;

export type Server = {
  /** True if the server deletes the key of a waiting lock request when its client disconnects. */
  readonly dropsWaiters: boolean;
  /** The default of the setting `avoidsKnownBugs`, which omits requests that trigger known bugs of etcd. */
  readonly avoidsKnownBugs: boolean;
};

type Variant = {
  readonly title: string;
  readonly operations: (random: Random, context: EtcdContext, turns: number) => readonly PlannedOperation[];
  readonly hasLeases?: boolean;
  readonly checks?: readonly Check[];
};

export function etcdWorkloads(server: Server): LiveTarget["workloads"] {
  const of = (variant: Variant): LiveWorkload => storeWorkload(server, variant);
  return {
    txn: of({ title: "reads, writes and transactions are strictly serializable", operations: txnOperations }),
    register: registerWorkload("get, put, delete and compare-and-set are linearizable", false),
    watch: of({ title: "watches are ordered, complete and resumable", operations: watchOperations }),
    lease: of({ title: "no lease expires early", operations: etcdOperations, hasLeases: true }),
    lock: of({
      title: "locks and elections have one holder",
      operations: lockOperations,
      hasLeases: true,
      checks: [etcdLocks()],
    }),
    "fenced-lock": guardedSetWorkload("writes that check their lock lose no update", true),
    "unfenced-lock": guardedSetWorkload("writes that trust their lock lose updates (expected to fail)", false),
    "serializable-reads": registerWorkload("serializable reads, checked as linearizable (expected to fail)", true),
  };
}

function storeWorkload(server: Server, { title, operations, hasLeases = false, checks = [] }: Variant): LiveWorkload {
  const { keys, thinkUsMax, pace, compactions } = ETCD_SETTINGS;
  return {
    title,
    settings: {
      ...CLIENT_SETTINGS,
      keys: { ...keys, min: 2, max: 6 },
      thinkUsMax,
      pace: { ...pace, of: ["usual"], others: ["varied"] },
      compactions: { ...compactions, of: ["none"], others: ["far", "near"] },
      hasLeases: { kind: "choice", of: [hasLeases], others: [!hasLeases], about: ETCD_SETTINGS.hasLeases.about },
      avoidsKnownBugs: {
        kind: "choice",
        of: [server.avoidsKnownBugs],
        others: [!server.avoidsKnownBugs],
        about: "leave out the progress requests and transactions that trigger bugs of etcd 3.4.23",
      },
    },
    client: (host, context) => {
      const client = stubOf(host, context, context.settings["avoidsKnownBugs"] !== true);
      const servers = context.nodes.length;
      return new EtcdProcess(host, { client, servers, direct: (knowledge) => askAll(client, servers, knowledge) });
    },
    operations: (random, context) => {
      // Generate twice as many operations as can be invoked, because `adapted` drops some.
      const turns = Math.ceil((2 * context.operationsMax) / context.clients.length);
      return operations(random, asEtcd(context), turns).flatMap((operation) => adapted(operation, context.settings));
    },
    livenessOperations: (process, context) => livenessOf(process, asEtcd(context)),
    finalOperations: ({ clients }) =>
      clients.map((_, process) => {
        const watch = { f: "watch", value: { forUs: WATCH_TO_END_US, isToEnd: true } };
        const read = process === WATCHERS ? { f: "hashes", value: null } : { f: "kv/range", value: ALL_KEYS };
        return { process, afterUs: 0, ...(process < WATCHERS ? watch : read) };
      }),
    checks: [etcdLinearizable(), etcdWatches(), etcdLeases(server.dropsWaiters), etcdMembersAgree(), ...checks].map(
      (check) => ({ needsFinal: false, ...check }),
    ),
    floors: { operationsMin: 40 },
    limits: { livenessUsMax: 60_000_000 },
  };
}

/**
 * Casts a live context to that of the simulated scenario. This is safe because the operation generators read only the
 * settings that `storeWorkload` declares.
 */
function asEtcd(context: object): EtcdContext {
  return context as EtcdContext;
}

/**
 * Implements the `ask-all` operation, which sends one read or lease renewal to every member, so that a deposed leader
 * is tested too.
 */
function askAll(stub: EtcdStub, servers: number, knowledge: Knowledge): Direct {
  return {
    invoke: async (_, planned) => {
      const method = textOf(planned["method"]) as Method;
      const asked = knowledge.complete(method, planned["asked"] as Fields);
      if (asked === null) return { type: "fail", error: "there is nothing to ask for yet" };
      const request = messageOf(METHODS[method][0], asked);
      const outcomes = await Promise.all(Array.from({ length: servers }, (_, i) => stub.call(method, request, i)));
      const requests = outcomes.flatMap((outcome) =>
        outcome.kind === "answered" ? [{ method, asked: plain(asked), answered: plain(outcome.response) }] : [],
      );
      return requests.length === 0 ? { type: "info", error: "no answer" } : { type: "ok", value: { requests } };
    },
  };
}
