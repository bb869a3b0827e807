/**
 * Tracks which parts of etcd's API the workloads exercise, since a campaign cannot check the others. Every method,
 * option, enum value and refusal must occur both close to a fault and far from any.
 */
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { RunEnd } from "../../run/scenario.ts";
import { ERROR_NAMES, refusalOf } from "../../systems/etcd/errors.ts";
import { isMethod, METHODS } from "../../systems/etcd/handler.ts";
import type { MessageName } from "../../systems/etcd/messages.ts";
import { isStreamMethod, STREAMS } from "../../systems/etcd/streams.ts";
import { expectedOf, note } from "./options.ts";

const NEAR_US = 100_000;
/** The refusals after which clients retry. They appear only as marks, not in the history, so their time is unknown. */
const REPEATED = ["not-the-leader", "timeout", "too-many-requests", "no-session"];
/**
 * The errors of membership changes, which only the operator in the scenario kv-operator receives. They appear only as
 * marks, not in the history, so their time is unknown.
 */
const OF_MEMBERS = ["urls-exist", "too-many-learners", "learner-lags"];
const UNTIMED: ReadonlySet<string> = new Set([...REPEATED, ...OF_MEMBERS]);
const CHANGES = ["add", "promote", "remove"].map((change) => `etcd.operator.cluster/member/${change}`);
const RARE_PATHS = ["raft.repaired", "raft.forwarded", "raft.uncommitted-full", "etcd.made-way", "etcd.quota-exceeded"];

const asked = Object.entries({ ...METHODS, ...STREAMS }).filter(([method]) => !/^cluster.member.(?!list)/.test(method));
const methods = [...asked.map(([method]) => method), "watch", "follow", "keep-alive"].map((name) => `method ${name}`);
const messages = asked.map(([, [request]]): MessageName => request);
const options = [...expectedOf([...messages, "WatchRequest"])];
/**
 * The errors that coverage does not require, because the workloads' clients do not receive them. "no-quorum" is rare,
 * because the operator adds a member before it removes another. A member retries instead of returning "leader-changed",
 * and only a joining host gets "member-exists".
 */
const UNREACHED = ["no-quorum", "leader-changed", "member-exists"];
const refusals = ERROR_NAMES.filter((name) => !UNREACHED.includes(name)).map((name) => `refusal ${name}`);

/** Returns the methods, options and refusals that one history event exercised. */
function reachedBy({ f, type, value, error }: HistoryEvent): ReadonlySet<string> {
  const reached = new Set<string>();
  if (type === "ok" && (f === "watch" || isMethod(f))) {
    const { asked } = value as { readonly asked: Fields };
    reached.add(`method ${"follow" in asked ? "follow" : f}`);
    note(reached, isMethod(f) ? METHODS[f][0] : "WatchRequest", asked);
  }
  if (type === "ok" && (isStreamMethod(f) || f === "keep-alive")) reached.add(`method ${f}`);
  const refusal = type === "fail" ? refusalOf(String(error)) : null;
  if (refusal !== null) reached.add(`refusal ${refusal.reason}`);
  return reached;
}

const nearFault = (name: string): string => `${name} near a fault`;
const timed = [...methods, ...options, ...refusals.filter((name) => !UNTIMED.has(name.replace("refusal ", "")))];
const WANTED = [...methods, ...options, ...refusals, ...CHANGES, ...RARE_PATHS, ...timed.map(nearFault)];

/**
 * Returns every coverage goal, and whether the run reached it. For goals with a known time, the name without "near a
 * fault" means that the goal was reached far from any fault.
 */
export function coverageOf({ history, faultWindows }: RunEnd, marks: Iterable<string>): { [name: string]: boolean } {
  const untimed = [...marks]
    .map((mark) => mark.replace("etcd.refused.", "refusal "))
    .filter((name) => !timed.includes(name));
  const reached = new Set(untimed);
  for (const event of history) {
    const { timeUs } = event;
    const isNear = faultWindows.some(({ startUs, endUs }) => timeUs > startUs - NEAR_US && timeUs < endUs + NEAR_US);
    for (const name of reachedBy(event)) reached.add(isNear ? nearFault(name) : name);
  }
  return Object.fromEntries(WANTED.map((name) => [name, reached.has(name)]));
}
