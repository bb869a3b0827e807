/** A violation that a check of the etcd store found. */
import type { Operation } from "../history.ts";

export type Violation = {
  /** The name of the violated guarantee, such as "linearizable". */
  readonly property: string;
  readonly message: string;
  readonly proof: readonly Operation[];
};
