/** The SQL functions that act on the session: advisory locks, settings, sleeping and cancelling. */
import type { LockMode } from "../../transactions/index.ts";
import { SqlError } from "../errors.ts";
import { checkIndexes } from "../storage/check-indexes.ts";
import { type Routines, routine, routineLookup } from "../system-tables/routines.ts";
import type { Value } from "../types/index.ts";
import { unrecognized } from "./commands.ts";
import type { SessionExecution } from "./context.ts";

type Call = (values: Value[], execution: SessionExecution) => Value | Promise<Value>;

const define = (name: string, signature: string, call: Call, isStrict = true): Routines =>
  routine(name, signature, call as Parameters<typeof routine>[2], { isStrict });

/** The value that a SQL function of the type void returns. */
const VOID = "";
const SLEEP_US_MAX = 1e15;

/**
 * Defines both overloads of an advisory lock function: for one bigint key, and for two integer keys. The two key spaces
 * do not overlap.
 */
function advisory(name: string, result: string, call: (key: string, execution: SessionExecution) => ReturnType<Call>) {
  return ["int8", "int4 int4"].flatMap((parameters) =>
    define(name, `${parameters} -> ${result}`, (values, execution) => call(`sql/a${values.join()}`, execution)),
  );
}

function advisoryLocks(suffix: string, mode: LockMode, shown: string): Routines {
  const forSession = async (key: string, { context, waiting }: SessionExecution, wait: "wait" | "skip") => {
    context.advisoryChanges += 1;
    return await context.locker.lock(key, mode, { ...waiting, wait });
  };
  const forTransaction = async (key: string, { transaction, waiting }: SessionExecution, wait: "wait" | "skip") =>
    (await transaction.lock([key], mode, { ...waiting, wait }))[0] !== null;
  return [
    advisory(`pg_advisory_lock${suffix}`, "void", (key, at) => forSession(key, at, "wait").then(() => VOID)),
    advisory(`pg_try_advisory_lock${suffix}`, "bool", (key, at) => forSession(key, at, "skip")),
    advisory(`pg_advisory_xact_lock${suffix}`, "void", (key, at) => forTransaction(key, at, "wait").then(() => VOID)),
    advisory(`pg_try_advisory_xact_lock${suffix}`, "bool", (key, at) => forTransaction(key, at, "skip")),
    advisory(`pg_advisory_unlock${suffix}`, "bool", (key, { context }) => {
      context.advisoryChanges += 1;
      if (context.locker.unlock(key, mode)) return true;
      context.notice("WARNING", "01000", `you don't own a lock of type ${shown}`);
      return false;
    }),
  ].flat();
}

const sleep: Call = ([seconds], { context, signal }) =>
  new Promise((resolve, reject) => {
    signal.check();
    const delayUs = Math.min(Math.max(Math.ceil((seconds as number) * 1e6) || 0, 0), SLEEP_US_MAX);
    const timer = context.shared.host.timers.after(delayUs, () => {
      forget();
      resolve(VOID);
    });
    const forget = signal.onCancel(() => {
      timer.cancel();
      reject(signal.reason);
    });
  });

const currentSetting: Call = ([name, isOptional], { context }) =>
  context.setting(name as string) ?? (isOptional === true ? null : unrecognized(name as string));

const setConfig: Call = ([name, value, isLocal], { context }) => {
  if (name === null) throw new SqlError("22004", "SET requires parameter name");
  context.set(name as string, value as string | null, isLocal === true);
  return context.setting(name as string);
};

/** Implements pg_cancel_backend. It can cancel only sessions of this front end. */
const cancelBackend: Call = ([id], { context }) => {
  const session = context.shared.sessions.get(id as number);
  if (session === undefined) context.notice("WARNING", "01000", `PID ${id} is not a PostgreSQL backend process`);
  session?.cancel();
  return session !== undefined;
};

/**
 * Implements seedbed_is_waiting: true if the given session is waiting for a lock, and null if this front end has no
 * such session.
 */
const isWaiting: Call = ([id], { context }) =>
  context.shared.sessions.get(id as number)?.context.locker.isWaiting ?? null;

export const sessionFunctionOf: ReturnType<typeof routineLookup> = routineLookup([
  advisoryLocks("", "update", "ExclusiveLock"),
  advisoryLocks("_shared", "share", "ShareLock"),
  define("pg_advisory_unlock_all", "-> void", (_, { context }) => {
    context.locker.unlockAll();
    return VOID;
  }),
  define("pg_sleep", "float8 -> void", sleep),
  define("pg_cancel_backend", "int4 -> bool", cancelBackend),
  define("seedbed_is_waiting", "int4 -> bool", isWaiting),
  define("seedbed_check_indexes", "-> text", async (_, execution) => (await checkIndexes(execution)).join("\n")),
  define("current_setting", "text -> text", currentSetting),
  define("current_setting", "text bool -> text", currentSetting),
  define("set_config", "text text bool -> text", setConfig, false),
]);
