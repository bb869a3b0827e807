/** The properties of the event gateway. docs/systems/gateway.md says what each requires. */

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
