/** The names of the event gateway's correctness properties. systems/gateway/docs/gateway.md defines them. */

export const PROPERTIES = [
  "no-dangling-reference",
  "one-sync-subscriber",
  "configuration",
  "at-most-once",
  "within-space",
  "authorized",
  "subscribed",
  "intact",
  "responses",
  "accounted",
  "limits",
  "drains",
  "caches",
  "exactly-once",
] as const;

/** Records a violation unless the condition holds, and returns the condition. */
export type Demand = (property: (typeof PROPERTIES)[number], condition: boolean, message: () => string) => boolean;
