/**
 * Declares how a recorded run maps to a behaviour of a specification. The mapping is plain data, so that it can be
 * reviewed and its use counted.
 */
import type { PlainValue } from "./plain.ts";

/** The observed value of a variable after an event, or of the part of it at `path` (`term[n1]` has the path [n1]). */
export type ObservedChange = {
  readonly variable: string;
  readonly path?: readonly PlainValue[] | undefined;
  readonly value: PlainValue;
  /**
   * For a sequence: `value` replaces the elements from this position to the end, so a growing log need not be reported
   * in full. `before` states whether the earlier elements are unchanged or unobserved.
   */
  readonly from?: number | undefined;
  readonly before?: "as it was" | "not seen" | undefined;
};

/** One observed event. */
export type Observation = {
  readonly event: string;
  /** Arguments for the action, in the order of its parameters. */
  readonly args?: readonly PlainValue[] | undefined;
  /** Values after the event: whole variables, or parts of functions. */
  readonly changes?: readonly ObservedChange[] | undefined;
};

export type EventMapping =
  /** The event is one step of the named action, or of any one of several actions. */
  | { readonly kind: "action"; readonly action: string | readonly string[] }
  /** The event is these actions in sequence. Each action gets as many of the event's arguments as it takes. */
  | { readonly kind: "composed"; readonly actions: readonly string[] }
  /** The event is any step of the next-state relation. */
  | { readonly kind: "next" }
  /** The specification takes no step. The observed values must still match. */
  | { readonly kind: "stutter" }
  /** The event is ignored but counted, so that a mapping that skips everything is noticed. */
  | { readonly kind: "skip" }
  /** The mapping cannot follow the run beyond this event, so the verdict is unknown. */
  | { readonly kind: "unknown"; readonly reason: string };

export type TraceMapping = {
  readonly events: Readonly<Record<string, EventMapping>>;
  /**
   * The treatment of variables that an event does not mention. `unchanged`: they keep their values, and no search is
   * needed. `unknown`: the validator follows every value that the specification allows.
   */
  readonly unobserved: "unchanged" | "unknown";
  /**
   * Variables that the implementation lacks, such as the network and history. The action computes their next values,
   * and all other variables must match the observation. If an action has several outcomes, the first that matches is
   * used. Requires `unobserved: "unchanged"`.
   */
  readonly ghosts?: readonly string[] | undefined;
  /**
   * If true, variables that an action does not mention, such as those of an extension, are unchanged. Requires
   * `ghosts`.
   */
  readonly isFramed?: boolean | undefined;
  /**
   * With ghosts: every n-th step is also evaluated as a predicate, to catch bugs in the evaluator that computes the
   * ghosts. Default 1.
   */
  readonly predicateEvery?: number | undefined;
  /** Names of actions without parameters that may occur before an event without being observed. */
  readonly hidden?: readonly string[] | undefined;
  /** Maximum number of unobserved (`hidden`) steps between two events. Default 1. */
  readonly hiddenMax?: number | undefined;
  /** The maximum number of possible states to follow at once. Beyond it, the verdict is unknown. Default 64. */
  readonly candidatesMax?: number | undefined;
  /** Check the configuration's invariants in every n-th state; 0 never. Default 1. */
  readonly invariantsEvery?: number | undefined;
};
