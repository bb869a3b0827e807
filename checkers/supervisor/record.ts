/**
 * The observations that the supervisor publishes to monitors. systems/supervisor/driver.ts and state.ts describe the
 * fields.
 */
import type { EtcdAppliedRecord } from "../etcd/record.ts";
import type { RaftStateRecord } from "../raft/record.ts";

export type TaskRecord = {
  readonly number: number;
  readonly agent: string;
  readonly session: number;
  readonly generation: number;
};

export type PlacedRecord = TaskRecord & {
  readonly role: "learner" | "promoting" | "voter" | "leaving" | "retired" | "discarded";
  readonly source: number | null;
  readonly isLossless?: boolean;
  readonly hasEnded: boolean;
};

export type StateRecord = {
  readonly generation: number;
  readonly isFencing: boolean;
  readonly tasks: readonly PlacedRecord[];
};

export type ListingRecord = { readonly id: string; readonly peerUrl: string; readonly isLearner: boolean };

export type ViewRecord = {
  readonly phase: string;
  readonly generation: number;
  readonly isHealthy: boolean;
  readonly members: readonly TaskRecord[];
  readonly waitsFor: string;
};

export type CommandRecord =
  | { readonly call: "launch" | "stop" | "destroy" | "add"; readonly task: TaskRecord }
  | { readonly call: "promote" | "remove"; readonly id: string };

export type AnswerRecord =
  | {
      readonly call: "survey";
      readonly reports: readonly {
        readonly agent: string;
        readonly session: number;
        readonly ended: readonly number[];
      }[];
    }
  | { readonly call: "stop" | "destroy"; readonly task: TaskRecord }
  | { readonly call: "status"; readonly task: TaskRecord; readonly hasLeader: boolean }
  | { readonly call: "members"; readonly members: readonly ListingRecord[] };

export type SupervisorRecords = {
  /** The scheduler is about to store this state. */
  readonly "supervisor.decided": StateRecord;
  /** An agent starts a task. */
  readonly "supervisor.started": {
    readonly task: TaskRecord;
    readonly start: { readonly kind: "found" | "join" } | { readonly kind: "reseed"; readonly from: TaskRecord };
  };
  /**
   * The start of a scheduler round. `nowUs` is the scheduler's clock, and `view` is the previous round's result. A
   * wrapper around the Driver publishes this record and the next two.
   */
  readonly "supervisor.round": { readonly nowUs: number; readonly view: ViewRecord | null };
  readonly "supervisor.command": CommandRecord;
  readonly "supervisor.answer": AnswerRecord;
  /** A member's process started or ended. In all `nested` records, `label` is `member-<task number>`. */
  readonly "nested.life": { readonly label: string; readonly isAlive: boolean };
  readonly "nested/raft.state": { readonly label: string; readonly data: RaftStateRecord };
  readonly "nested/etcd.applied": { readonly label: string; readonly data: EtcdAppliedRecord };
};

/** The scheduler's options that the monitors check its decisions against. */
export type SupervisorRules = {
  readonly size: number;
  readonly reseedTimeoutUs: number;
  /** The amount by which a reseed must raise the etcd revision, for each generation between its source and itself. */
  readonly revisionBump: number;
  readonly replaceTimeoutUs: number;
  readonly fenceTimeoutUs: number;
  readonly peerUrlOf: (task: TaskRecord) => string;
};
