/** What routes can be told; the defaults are lashup's. */

export type RouteOptions = {
  /** This many changes of the reachable set are reported at once. */
  readonly advertiseBurst: number;
  /** After that, listeners are called once in this time. */
  readonly advertiseUs: number;
  /** Trees kept, by root. */
  readonly treesMax: number;
  /** The graph is rebuilt when it has this many more vertices than twice the number of records. */
  readonly straysMax: number;
};

export const ROUTE_DEFAULTS: RouteOptions = { advertiseBurst: 5, advertiseUs: 225_000, treesMax: 16, straysMax: 64 };
