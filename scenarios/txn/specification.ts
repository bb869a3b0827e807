/**
 * Maps a run to a behaviour of tla/specs/ranges/Commit.tla. A command becomes steps when the first replica applies it.
 * All variables are ghost variables, which are not observed, so only the actions' guards and the invariants check the
 * run.
 */
import { AppliedCommands } from "../../checkers/ranges/applied-commands.ts";
import type {
  CoordinatorRecord,
  IsolationRecord,
  TxnRecords,
  TxnStep,
  WriteRecord,
} from "../../checkers/transactions/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Specification } from "../../run/scenario.ts";
import type { Observation, PlainValue } from "../../tla/index.ts";
import { actionEvents } from "../action-events.ts";
import { keyValue, spanValue } from "../ranges/specification-keys.ts";

const COORDINATOR_ACTIONS = ["Begin", "Accept", "Advance", "Prepare", "Report"];
const DATA_ACTIONS = ["Read", "Refresh", "WriteIntents", "CommitInOnePhase", "Resolve", "Discard"];
const RECORD_ACTIONS = ["Heartbeat", "Push", "Abort", "CommitRecord", "FindMissing", "RemoveRecord"];

export const COMMIT_SPECIFICATION: Specification = {
  folder: "ranges",
  module: "Commit",
  config: () => "INIT Init\nNEXT Init\nINVARIANTS Atomic ReadsAreFinal Serializable FirstCommitterWins",
  mapping: {
    events: actionEvents([...COORDINATOR_ACTIONS, ...DATA_ACTIONS, ...RECORD_ACTIONS]),
    unobserved: "unchanged",
    ghosts: ["txns", "intents", "versions", "cache"],
    invariantsEvery: 512,
    predicateEvery: 16,
  },
  isBatched: true,
  observe: (control, _context, tell) => {
    const isolations = new Map<string, IsolationRecord>();
    const begun = new Set<string>();
    const commands = new AppliedCommands();
    tell({ event: "start" });
    listenTo<TxnRecords>(control, {
      "txn.coordinator": (record) => {
        if (record.kind === "begin") isolations.set(record.txn, levelOf(record));
        const step = coordinatorStep(record, isolations.get(record.txn)!);
        if (step?.event === "Begin") begun.add(record.txn);
        // Skip transactions without a `Begin` step: a locking transaction may be rolled back before it takes its
        // snapshot.
        if (step !== null && begun.has(record.txn)) tell(step);
      },
      "txn.served": (record) => {
        const { txn } = record;
        if (record.kind === "read") tell(action("Read", txn, spanValue(record.span), record.timestamp));
        if (record.kind === "refresh")
          tell(action("Refresh", txn, spanValue(record.span), record.from, record.timestamp));
        if (record.kind === "missing") tell(action("FindMissing", txn));
      },
      "txn.applied": ({ range, index, steps }) => {
        if (!commands.isNew(range, index)) return;
        for (const step of steps) if (step.kind !== "collected") tell(appliedStep(step));
      },
    });
  },
};

function action(event: string, ...args: PlainValue[]): Observation {
  return { event, args };
}

function keysOf(writes: readonly WriteRecord[]): PlainValue {
  return new Set(writes.map(({ key }) => keyValue(key)));
}

/**
 * Returns the isolation level with which the specification models a transaction. Snapshot isolation with locks counts
 * as read committed, because the application, not the commit, enforces first-committer-wins.
 */
function levelOf({ isolation, isLocking }: Extract<CoordinatorRecord, { kind: "begin" }>): IsolationRecord {
  return isLocking && isolation === "snapshot" ? "read-committed" : isolation;
}

/**
 * Maps a coordinator's observation to an action of the specification, or null if there is none. Snapshots are ignored
 * under read committed, where each read has its own and the commit depends on none.
 */
function coordinatorStep(record: CoordinatorRecord, isolation: IsolationRecord): Observation | null {
  const { txn } = record;
  const hasSnapshot = isolation !== "read-committed";
  switch (record.kind) {
    case "begin":
      return hasSnapshot ? null : action("Begin", txn, isolation, 0);
    case "snapshot":
      return hasSnapshot ? action("Begin", txn, isolation, record.timestamp) : null;
    case "advance":
      return hasSnapshot ? action("Advance", txn, record.timestamp) : null;
    case "read":
      return action("Accept", txn, spanValue(record.span), record.timestamp);
    case "commit":
      return action("Prepare", txn, keysOf(record.writes));
    case "outcome":
      return action("Report", txn, record.outcome, record.timestamp);
    default:
      return null;
  }
}

function appliedStep(step: Exclude<TxnStep, { kind: "collected" }>): Observation {
  const { txn } = step;
  switch (step.kind) {
    case "one-phase":
      return action("CommitInOnePhase", txn, keysOf(step.writes), step.timestamp);
    case "intents":
      return action("WriteIntents", txn, keysOf(step.writes), step.timestamp);
    case "resolved":
      return step.timestamp === null
        ? action("Discard", txn, keyValue(step.key))
        : action("Resolve", txn, keyValue(step.key), step.timestamp);
    case "removed":
      return action("RemoveRecord", txn);
    case "record":
      if (step.status === "committed") return action("CommitRecord", txn, step.timestamp);
      if (step.status === "aborted") return action("Abort", txn);
      return step.cause === "push" ? action("Push", txn, step.timestamp) : action("Heartbeat", txn);
  }
}
