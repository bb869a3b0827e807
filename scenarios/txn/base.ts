/**
 * The common part of the transaction scenarios: the range store with its operator and faults, the clients, and the
 * monitors.
 */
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
import { mergeWatches } from "../../run/merge-watches.ts";
import { type RangesVariant, rangesScenario } from "../ranges/cluster.ts";
import { runLocking } from "./locking.ts";
import { withMishaps } from "./mishaps.ts";
import { tryOddInput } from "./odd-input.ts";
import { clientLimits, type IsolationSetting, isolationOf, keysOf, serviceLimits } from "./settings.ts";
import { isLocker, TXN_SETTINGS, type TxnContext } from "./settings.ts";
import { COMMIT_SPECIFICATION } from "./specification.ts";
import { ALL_PATHS, watchTransactions } from "./watch.ts";
import { watchLocks } from "./watch-locks.ts";

/** The context passed to one attempt of a workload's transaction. `pause` sleeps for the application's think time. */
export type AttemptContext = {
  readonly txn: Operations;
  readonly host: Host;
  readonly context: TxnContext;
  readonly pause: () => Promise<void>;
};

type Planned = Pick<PlannedOperation, "f" | "value">;

export type TxnVariant = Listing & {
  readonly kinds?: RangesVariant["kinds"];
  readonly watch?: RangesVariant<typeof TXN_SETTINGS>["watch"];
  /** Scenario settings that this variant redeclares with other bounds or choices. */
  readonly settings?: SettingsSpec;
  /** The cases of the commit protocol (keys of `PATHS` in watch.ts) that a campaign must reach. Default: all. */
  readonly paths?: readonly string[];
  /** The isolation levels to test, which are those at which the variant's checks hold. Default: all. */
  readonly isolations?: readonly IsolationSetting[];
  /** Returns a function that draws the next operation. `turn` counts the operations of one client. */
  readonly workload: (random: Random, context: TxnContext) => (turn: number, process: number) => Planned;
  /**
   * True if the keys that an operation uses depend on its position in the workload. The clients then take operations
   * from one shared queue, so that a slow client does not lag behind on old keys.
   */
  readonly hasMovingKeys?: boolean;
  readonly asRead: PaceOptions["asRead"];
  /** Runs one operation inside a transaction, and returns the outcome to record if the transaction commits. */
  readonly perform: (operation: Planned, attempt: AttemptContext) => Promise<Outcome>;
  readonly finalRead: (context: TxnContext) => Planned;
  readonly checks: readonly Check[];
  readonly sometimes?: (history: readonly HistoryEvent[], context: TxnContext) => { readonly [name: string]: boolean };
};

/**
 * The name of the liveness operation, which rewrites two keys with their current values. It is idempotent, and is
 * removed from the history before the checks.
 */
const PROBE = "probe";
/** Number of transactions planned per client, which is more than fit in the chaos phase. */
const TURNS = 200;
/**
 * Probability and maximum length of a rare long pause within a transaction, which can outlast a lease, a split or the
 * retention of old versions.
 */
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
    // The first split key lies just after a workload key, to try to separate that key from the transaction records
    // anchored at it.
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
      return mergeWatches(transactions, anomalies, locks, variant.watch?.(control, context, options) ?? {});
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
  // After a restart, wait until the clock has passed the timestamps of earlier boots: the checks expect each client's
  // timestamps to increase.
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
        // Replace the session from time to time, and always after the chaos phase: it keeps the router that it was
        // created with, which an injected fault may have disconnected.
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
