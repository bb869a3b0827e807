/**
 * Where our answers are not those of etcd 3.4.23, because these break what etcd promises. systems/etcd/docs/etcd.md has
 * the table; a test compares.
 */
import type { Json } from "../../systems/etcd/json.ts";
import { type Compared, textOf } from "./replay.ts";

export type Difference = {
  /** As in the table. */
  readonly name: string;
  /** The report of the fault in etcd, or the promise that it breaks. */
  readonly source: string;
  readonly explains: (compared: Compared) => boolean;
};

export const DIFFERENCES: readonly Difference[] = [
  {
    name: "a lock is granted to a lease that has ended",
    source: "https://github.com/etcd-io/etcd/issues/11456",
    explains: ({ step, theirs, ours }) =>
      step.do === "end" && fieldOf(theirs, "key") !== null && refusalOf(ours) === "mutex: session is expired",
  },
  {
    name: "a deletion at the compacted revision is not sent to a watch that begins there",
    source: "https://github.com/etcd-io/etcd/issues/18089",
    explains: ({ step, theirs, ours }) => {
      if (step.do !== "watch") return false;
      const [sent, all] = [eventsOf(theirs), eventsOf(ours)];
      const missing = all.filter((event) => !sent.includes(event));
      const isOrdered = JSON.stringify(sent) === JSON.stringify(all.filter((event) => !missing.includes(event)));
      return isOrdered && missing.length > 0 && missing.every((event) => event.includes('"DELETE"'));
    },
  },
  {
    name: "a transaction may write a key twice, where one of the writes deletes a range without an end",
    source: "https://github.com/etcd-io/etcd/blob/main/api/etcdserverpb/rpc.proto",
    explains: ({ theirs, ours }) =>
      fieldOf(theirs, "succeeded") === true && refusalOf(ours) === "etcdserver: duplicate key given in txn request",
  },
  {
    name: "a voter that is added counts before it has started, so that a group of one loses its quorum",
    source: "https://etcd.io/docs/v3.4/learning/design-learner",
    explains: ({ step, theirs, ours }) =>
      step.do === "call" &&
      step.method === "cluster/member/add" &&
      textOf(theirs) === textOf(ours).replaceAll('"isLearner":true,', ""),
  },
];

function eventsOf(watch: Json): readonly string[] {
  const events = fieldOf(watch, "events") as { readonly [id: string]: readonly Json[] };
  return Object.entries(events).flatMap(([id, list]) => list.map((event) => `${id} ${JSON.stringify(event)}`));
}

function refusalOf(answer: Json): Json {
  return fieldOf(fieldOf(answer, "refused"), "message");
}

function fieldOf(value: Json, name: string): Json {
  return (value as { readonly [name: string]: Json } | null)?.[name] ?? null;
}
