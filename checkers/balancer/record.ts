/**
 * Types of the observations that systems/balancer publishes and the balancer's monitors check. Both import this file,
 * so it contains only types.
 *
 * Records carry the node and its boot number, because a node's state does not survive a restart.
 */

/** The record types of the balancer, by observation kind. */
export type BalancerRecords = {
  readonly "balancer.choice": ChoiceRecord;
  readonly "balancer.attempt": AttemptRecord;
  readonly "balancer.forgot": ForgotRecord;
  readonly "balancer.packet": PacketRecord;
  readonly "balancer.idle": IdleRecord;
  readonly "balancer.reach": BalancerReachRecord;
  readonly "balancer.step": StepRecord;
  readonly "balancer.diff": DiffRecord;
  readonly "balancer.entries": EntriesRecord;
  readonly "balancer.publish": PublishRecord;
  readonly "balancer.task": TaskRecord;
  readonly "balancer.verified": VerifiedRecord;
  readonly "balancer.received": DatagramRecord;
  readonly "balancer.sent": DatagramRecord;
  /** The balancer has finished processing the packet that it received last. */
  readonly "balancer.handled": Origin;
  readonly "balancer.poll": PollRecord;
  readonly "balancer.write": MapWriteRecord;
  readonly "balancer.written": MapWrittenRecord;
  /** The test withheld a change notification of the replicated map from this balancer. */
  readonly "balancer.notice-lost": Origin;
  /** A client has finished the wait that lets the cluster settle. */
  readonly "balancer.rested": null;
  readonly "membership.reach": BalancerReachRecord;
};

export type Origin = { readonly host: string; readonly incarnation: number };

/** A candidate backend as the balancer saw it when choosing. */
export type CandidateRecord = {
  readonly backend: string;
  readonly costQ8: number;
  readonly pending: number;
  readonly score: number;
  readonly weight: number;
};

/** "balancer.choice": the balancer chose a backend for a new connection. */
export type ChoiceRecord = Origin & {
  /** The time of the choice, on the host's monotonic clock. */
  readonly atUs: number;
  readonly connection: number;
  /**
   * The key that identifies the packets of a client's connection. The balancer tracks one connection at a time per
   * flow.
   */
  readonly flow: string;
  readonly vip: string;
  readonly chosen: CandidateRecord;
  readonly other: CandidateRecord | null;
  /**
   * The class that the backend was drawn from. 0: reachable and admitted by its circuit breaker; 1: admitted but
   * unreachable; 2: blocked by its breaker.
   */
  readonly candidateClass: 0 | 1 | 2;
  /**
   * The number of backends considered: those with a positive weight on reachable nodes, or on all nodes if none is
   * reachable.
   */
  readonly candidates: number;
  /** The number of candidates in the best class, from which `chosen` and `other` were drawn. */
  readonly pool: number;
  /** The candidates whose class differs from `candidateClass`, each with the class that the balancer assigned. */
  readonly passedOver?: readonly { readonly backend: string; readonly candidateClass: 0 | 1 | 2 }[];
};

/** "balancer.attempt": an attempt began or ended, or a connection was dropped. `pending` is the backend's new count. */
export type AttemptRecord = Origin & {
  /** The time of the event, on the host's monotonic clock. */
  readonly atUs: number;
  readonly kind: "begin" | "success" | "failure" | "abandoned" | "forget";
  readonly connection: number;
  readonly backend: string;
  readonly waitsFor: "accept" | "reply" | null;
  /**
   * The client's number of the request. For a success, it is the number in the response. It is 0 for an open, and null
   * for "forget".
   */
  readonly request: number | null;
  /** The duration of the attempt that ended, or 0 if the record does not end an attempt. */
  readonly tookUs: number;
  readonly pending: number;
  /** The consecutive failures that the backend's circuit breaker has counted after this event. */
  readonly failures?: number;
  readonly isTripped?: boolean;
};

/** "balancer.forgot": the balancer discarded its statistics for a backend. */
export type ForgotRecord = Origin & { readonly backend: string };

/**
 * "balancer.reach": the agents that this balancer considers reachable; empty means all. "membership.reach": the nodes
 * that this node reaches.
 */
export type BalancerReachRecord = Origin & { readonly reachable: readonly string[] };

/**
 * "balancer.packet": a packet of a tracked connection went to a backend, or came from it; `atUs` is on the monotonic
 * clock of the host.
 */
export type PacketRecord = Origin & { readonly atUs: number; readonly connection: number; readonly backend: string };

/** "balancer.idle": a scan found these idle connections, which are about to be dropped. */
export type IdleRecord = Origin & { readonly atUs: number; readonly connections: readonly number[] };

/** "balancer.step": one change to a node's tables of services, routes or names. */
export type StepRecord = Origin & StepChange;

export type StepChange =
  | { readonly kind: "add-service"; readonly vip: string; readonly backends: readonly string[] }
  | { readonly kind: "change-service"; readonly vip: string; readonly backends: readonly string[] }
  | { readonly kind: "remove-service"; readonly vip: string }
  | { readonly kind: "add-route"; readonly endpoint: string; readonly vip: string }
  | { readonly kind: "remove-route"; readonly endpoint: string }
  | { readonly kind: "show-name" | "hide-name"; readonly name: string; readonly address: string };

/**
 * "balancer.diff": the service table is about to change from `old` to `next`, by the listed additions, removals and
 * changes.
 */
export type DiffRecord = Origin & {
  readonly old: readonly ServiceRecord[];
  readonly next: readonly ServiceRecord[];
  readonly added: readonly ServiceRecord[];
  readonly removed: readonly string[];
  readonly changed: readonly {
    readonly vip: string;
    readonly added: readonly string[];
    readonly removed: readonly string[];
  }[];
};

export type ServiceRecord = { readonly vip: string; readonly backends: readonly string[] };

/** "balancer.entries": the replicated entries of a VIP as this node received them, before processing. */
export type EntriesRecord = Origin & { readonly vip: string; readonly backends: readonly string[] };

/** "balancer.publish": entries that this node is about to add and remove, each as `vip backend`. */
export type PublishRecord = Origin & { readonly added: readonly string[]; readonly removed: readonly string[] };

/**
 * "balancer.task": a task (a backend process) on this node changed state. Reported by the task runner, not by the
 * publisher.
 */
export type TaskRecord = Origin & {
  readonly task: string;
  readonly state: string;
  /** Whether the task responds on its port. */
  readonly isServing: boolean;
  readonly backend: string;
  readonly protocol: string;
  readonly framework: string;
  readonly labels: readonly string[];
  /** The task's load-balancing weight, which is 0 while it drains. */
  readonly weight: number;
};

/**
 * "balancer.verified": the outcome of a request, made after the cluster settled, to a service that runs on every node.
 */
export type VerifiedRecord = {
  readonly client: string;
  readonly vip: string;
  /** Why the request failed. Empty if every connection received its responses. */
  readonly error: string;
  /** The names of the tasks that responded. */
  readonly servers: readonly string[];
};

/** "balancer.received", "balancer.sent": a packet at the balancer's socket. Reported by the test, not by the balancer. */
export type DatagramRecord = Origin & {
  readonly peer: { readonly host: string; readonly port: number };
  readonly packet: { readonly [field: string]: string | number };
};

/** "balancer.poll": the publisher asked for its node's tasks. Reported by the test, with the state of the node. */
export type PollRecord = Origin & {
  readonly isAnswered: boolean;
  /** The replicated map at this node, including malformed keys and members. */
  readonly map: readonly ServiceRecord[];
  readonly installed: readonly ServiceRecord[];
  /** The address of each installed service's name, if it has one. */
  readonly names: { readonly [name: string]: string };
};

/** "balancer.write": a change of the replicated map was requested at this node. Reported by the test. */
export type MapWriteRecord = Origin & {
  readonly vip: string;
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /** True if a program other than the node's publisher requested the write. */
  readonly isForeign: boolean;
};

/** "balancer.written": the replicated map completed or refused the publisher's last write. */
export type MapWrittenRecord = Origin & { readonly isRefused: boolean };
