/** Catalogued bugs of the event gateway. Most were found by reading the source code of serverless/event-gateway. */
import type { Bug } from "../../bug.ts";

const ORIGINAL = "source code: serverless/event-gateway";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-47",
    title: "The cache's position moves after the first event of a revision",
    source: "reported: debezium/debezium PR#7531 and PR#7945 (events that share an LSN)",
    mechanism:
      "The events of a transaction share a revision, and all but the first are skipped as already seen. Debezium needed a restart between them; etcd sends a revision in one message, so here every change is lost.",
    invariant: "a cache at a revision has every change of that revision",
    scenario: "gateway-calm",
    checks: ["caches", "responses"],
    difficulty: "easy",
  },
  {
    id: "GATE-1",
    title: "A new list does not remove the records that were deleted meanwhile",
    source: `${ORIGINAL}, watcher.go`,
    mechanism:
      "A record is deleted while an instance is cut off, and etcd compacts the deletion. The instance lists the store again, and keeps the record.",
    invariant: "a cache equals the store",
    scenario: "gateway",
    checks: ["caches", "subscribed", "responses"],
    difficulty: "medium",
  },
  {
    id: "GATE-2",
    title: "A subscription that is written or listed again is appended to the routes",
    source: `${ORIGINAL}, subscriptionCache.Modified`,
    mechanism:
      "Its metadata changes, or an instance lists the store again. The instance then delivers each event twice.",
    invariant: "at most one delivery for each event and subscription",
    scenario: "gateway-calm",
    checks: ["at-most-once", "responses"],
    difficulty: "easy",
  },
  {
    id: "GATE-3",
    title: "An update reads the record, and then writes it unconditionally",
    source: `${ORIGINAL}, UpdateSubscription and UpdateFunction`,
    mechanism: "Another instance deletes the record between the read and the write. The update brings it back.",
    invariant: "a deleted record stays deleted until it is created again",
    scenario: "gateway-calm",
    checks: ["configuration", "no-dangling-reference"],
    difficulty: "easy",
  },
  {
    id: "GATE-4",
    title: "A function is checked for subscriptions, and then deleted unconditionally",
    source: `${ORIGINAL}, DeleteFunction`,
    mechanism:
      "Another instance subscribes the function, or makes it an authorizer, between the check and the deletion.",
    invariant: "no reference dangles",
    scenario: "gateway-calm",
    checks: ["no-dangling-reference", "configuration"],
    difficulty: "easy",
  },
  {
    id: "GATE-5",
    title: "A synchronous subscription is checked for conflicts, and then written unconditionally",
    source: `${ORIGINAL}, CreateSubscription`,
    mechanism: "Two instances each find the path free, and both write their subscription.",
    invariant: "a request has at most one synchronous subscriber",
    scenario: "gateway-calm",
    checks: ["one-sync-subscriber", "configuration"],
    difficulty: "easy",
  },
  {
    id: "GATE-6",
    title: "The system event about a call has the request as its result",
    source: `${ORIGINAL}, the event function.invoked`,
    mechanism: "eventgateway.function.invoked carries the event's body in place of the function's response.",
    invariant: "a system event reports what happened",
    scenario: "gateway-calm",
    checks: ["intact"],
    difficulty: "easy",
  },
  {
    id: "GATE-7",
    title: "An event is queued after the drain has begun",
    source: `${ORIGINAL}, the router's Drain`,
    mechanism:
      "Draining is checked only when a request begins. An event that waits for its authorizer is queued after SIGTERM, when the drain may already be over.",
    invariant: "a draining instance accepts no event",
    scenario: "gateway-calm",
    checks: ["drains"],
    difficulty: "medium",
  },
  {
    id: "GATE-8",
    title: "An event that does not fit into the backlog gets 202",
    source: `${ORIGINAL}, the router's backlog`,
    mechanism:
      "The sender is told that the event was accepted. Unlike in the original, the loss is not counted either.",
    invariant: "every accepted event is delivered, or counted as dropped or failed",
    scenario: "gateway-calm",
    checks: ["accounted", "exactly-once"],
    difficulty: "easy",
  },
  {
    id: "GATE-9",
    title: "A cache never expires",
    source: "invented",
    mechanism: "An instance that is cut off from etcd keeps delivering to a subscription that was removed long ago.",
    invariant: "no call begins later than --max-stale after its subscription was removed",
    scenario: "gateway",
    checks: ["subscribed", "responses", "caches"],
    difficulty: "easy",
  },
];
