/**
 * What the workloads of the etcd store never do, no campaign of them can judge: so every method, option, value of an
 * enum and refusal has to be reached, at rest and within a moment of a fault.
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
/** Clients try again after these: what is left of them is a mark of the run, which has no time. */
const REPEATED = ["not-the-leader", "leader-changed", "timeout", "too-many-requests", "no-session"];
/** The same holds for what the operator of kv-operator and joining hosts ask, who are not in the history. */
const OF_MEMBERS = ["member-exists", "urls-exist", "too-many-learners", "learner-lags"];
const UNTIMED: ReadonlySet<string> = new Set([...REPEATED, ...OF_MEMBERS]);
const CHANGES = ["add", "promote", "remove"].map((change) => `etcd.operator.cluster/member/${change}`);
const RARE_PATHS = [
  "raft.began-again",
  "raft.repaired",
  "raft.forwarded",
  "raft.uncommitted-full",
  "etcd.made-way",
  "etcd.quota-exceeded",
];

const asked = Object.entries({ ...METHODS, ...STREAMS }).filter(([method]) => !/^cluster.member.(?!list)/.test(method));
const methods = [...asked.map(([method]) => method), "watch", "follow", "keep-alive"].map((name) => `method ${name}`);
const messages = asked.map(([, [request]]): MessageName => request);
const options = [...expectedOf([...messages, "WatchRequest"])];
/**
 * The operator adds before it removes, and so hardly ever risks the quorum: systems/etcd/operations.long.test.ts does.
 */
const refusals = ERROR_NAMES.filter((name) => name !== "no-quorum").map((name) => `refusal ${name}`);

/** What one completion shows. */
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
 * All that is wanted, and whether this run has reached it. A name without "near a fault" means far from any, if it has
 * a time.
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
