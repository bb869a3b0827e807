/** What the scenarios of transactions share: the range store with its operator and faults, the clients, and the monitor. */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Check, Client, Outcome, PlannedOperation, Scenario, Watch } from "../../run/scenario.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { PREFIXES, wholeKey } from "../../systems/ranges/keys.ts";
import type { Router } from "../../systems/ranges/service.ts";
import { AmbiguousCommitError, type Operations, TransactionRetryError } from "../../systems/transactions/index.ts";
import { LockError, type Session, transactionClient, transactionService } from "../../systems/transactions/index.ts";
import type { Listing } from "../listed.ts";
import { type PaceOptions, paced } from "../pace.ts";
import { combineWatches } from "../raft/groups.ts";
import { type RangesVariant, rangesScenario } from "../ranges/cluster.ts";
import { runLocking } from "./locking.ts";
import { withMishaps } from "./mishaps.ts";
import { tryOddInput } from "./odd-input.ts";
import { clientLimits, type IsolationSetting, isolationOf, keysOf, serviceLimits } from "./settings.ts";
import { isLocker, TXN_SETTINGS, type TxnContext } from "./settings.ts";
import { COMMIT_SPECIFICATION } from "./specification.ts";
import { ALL_PATHS, watchTransactions } from "./watch.ts";
import { watchLocks } from "./watch-locks.ts";

/** What one attempt of an operation has at hand. `pause` is the application's think time. */
export type Performing = {
  readonly txn: Operations;
  readonly host: Host;
  readonly context: TxnContext;
  readonly pause: () => Promise<void>;
};

type Planned = Pick<PlannedOperation, "f" | "value">;

export type TxnVariant = Listing & {
  readonly kinds?: RangesVariant["kinds"];
  readonly watch?: RangesVariant<typeof TXN_SETTINGS>["watch"];
  /** Settings that it declares with other ranges. */
  readonly settings?: SettingsSpec;
  /** The paths of the protocol that a campaign must reach. Default: all. */
  readonly paths?: readonly string[];
  /** The levels at which the checks hold. Default: all. */
  readonly isolations?: readonly IsolationSetting[];
  /** Returns a function that draws the next operation. `turn` counts the operations of one client. */
  readonly workload: (random: Random, context: TxnContext) => (turn: number, process: number) => Planned;
  /** Its keys depend on the turn. The clients then share one schedule, so that a slow one is not left on old keys. */
  readonly hasMovingKeys?: boolean;
  readonly asRead: PaceOptions["asRead"];
  /** The outcome if the transaction commits. */
  readonly perform: (operation: Planned, performing: Performing) => Promise<Outcome>;
  readonly finalRead: (context: TxnContext) => Planned;
  readonly checks: readonly Check[];
  readonly sometimes?: (history: readonly HistoryEvent[], context: TxnContext) => { readonly [name: string]: boolean };
};

/** Writes two keys with the values that they have. It may be repeated, and the checks do not see it. */
const PROBE = "probe";
/** More than the chaos phase has room for. */
const TURNS = 200;
/** Think times that outlast a lease, a split or the retention time. */
const LONG_PAUSE = { perMillion: 15_000, usMax: 500_000 };

export function txnScenario(variant: TxnVariant): Scenario {
  const isolation = { ...TXN_SETTINGS.isolation, of: variant.isolations ?? TXN_SETTINGS.isolation.of };
  return rangesScenario<typeof TXN_SETTINGS>({
    name: variant.name,
    title: variant.title,
    default: variant.default,
    specification: COMMIT_SPECIFICATION,
    settings: { ...TXN_SETTINGS, isolation, ...variant.settings } as typeof TXN_SETTINGS,
    services: (context) => [transactionService(serviceLimits(context))],
    // The first of them separates a key from the records that it anchors.
    splitKeys: (context) =>
      keysOf(context).map((key, i) => wholeKey(PREFIXES.transactions, i === 0 ? `${key}\0` : key)),
    client: (host, router, context) => clientOf(host, router, context, variant),
    operations: (random, context) => operationsOf(random, context, variant),
    livenessOperations: (process, context) => {
      const keys = keysOf(context);
      const pair = [keys[process % keys.length]!, keys[(process + (keys.length >> 1)) % keys.length]!];
      return [{ process, afterUs: 0, f: PROBE, value: pair }];
    },
    finalOperations: (context) => [{ process: 0, afterUs: 0, ...variant.finalRead(context) }],
    checks: variant.checks.map(({ name, check }) => ({
      name,
      check: (run) => check({ ...run, history: withoutProbes(run.history) }),
    })),
    watch: (control, context, options) => {
      const anomalies: Watch = { sometimes: (run) => variant.sometimes?.(withoutProbes(run.history), context) ?? {} };
      const { nodes, clients } = context;
      const locks = isLocker(context, clients[0]!)
        ? watchLocks(control, [...nodes, ...clients], options, variant.kinds?.length === 0)
        : {};
      const transactions = watchTransactions(control, context, options, variant.paths ?? ALL_PATHS);
      return combineWatches(transactions, anomalies, locks, variant.watch?.(control, context, options) ?? {});
    },
    ...(variant.kinds === undefined ? {} : { kinds: variant.kinds }),
    sentences: async () => (await import("./sentences.ts")).txnSentences(),
    killsClients: true,
    operationsMin: 20,
  });
}

function withoutProbes(history: readonly HistoryEvent[]): HistoryEvent[] {
  return history.filter(({ f }) => f !== PROBE);
}

function operationsOf(random: Random, context: TxnContext, variant: TxnVariant): PlannedOperation[] {
  const { settings, clients } = context;
  const draw = variant.workload(random, context);
  const operations = Array.from({ length: TURNS * clients.length }, (_, i) => {
    const process = i % clients.length;
    return {
      process,
      afterUs: random.between(0, settings.thinkUsMax),
      ...draw(Math.floor(i / clients.length), process),
    };
  });
  const operationUs = 12 * settings.latencyUs + settings.pauseUsMax;
  const own = paced(operations, random, settings, { operationUs, asRead: variant.asRead });
  if (variant.hasMovingKeys !== true) return own;
  return own.map((each) => ({ ...each, afterUs: Math.floor(each.afterUs / clients.length), isShared: true }));
}

function clientOf(host: Host, router: Router, context: TxnContext, variant: TxnVariant): Client {
  const { pauseUsMax } = context.settings;
  const isolation = isolationOf(context, host.name);
  // The checks expect a client's timestamps to rise over its restarts too.
  const ready = host.boot.incarnation > 1 ? router.clock.outwaitEarlierBoots() : null;
  const pause = async (): Promise<void> => {
    const usMax = host.random.chance(LONG_PAUSE.perMillion) ? LONG_PAUSE.usMax : pauseUsMax;
    if (pauseUsMax > 0) await host.timers.sleep(host.random.between(0, usMax));
  };
  const perform = async (operation: PlannedOperation, txn: Operations): Promise<Outcome> => {
    if (operation.f !== PROBE) return variant.perform(operation, { txn, host, context, pause });
    for (const key of operation.value as string[]) await txn.update(key, (value) => value);
    return { type: "ok" };
  };
  let session: Session | null = null;
  return {
    invoke: async (operation) => {
      await ready;
      const routed = withMishaps(host, router, context);
      const client = transactionClient(host, routed, clientLimits(context));
      const body = (txn: Operations): Promise<Outcome> => perform(operation, txn);
      try {
        if (operation.f === PROBE && host.name === context.clients[0]) await tryOddInput(host, router);
        if (!isLocker(context, host.name)) return await client.run(body, { isolation });
        // A session keeps its router, which may be cut off.
        if (session === null || routed === router || host.random.chance(400_000)) {
          session?.close();
          session = client.session();
        }
        return await runLocking(host, context, session, isolation, body);
      } catch (error) {
        if (error instanceof TransactionRetryError || error instanceof LockError)
          return { type: "fail", error: error.reason };
        host.always(error instanceof AmbiguousCommitError, "errors-have-a-cause", () => String(error));
        return { type: "info", error: "ambiguous" };
      }
    },
  };
}
