/** The options of the routing layer. The defaults are lashup's. */

export type RouteOptions = {
  /** The number of changes of the reachable set that may be reported to listeners in a burst, without delay. */
  readonly advertiseBurst: number;
  /** Once `advertiseBurst` is used up, reachability listeners are called at most once per this interval. */
  readonly advertiseUs: number;
  /** Maximum number of cached shortest-path trees, one per root. */
  readonly treesMax: number;
  /**
   * The graph is rebuilt without obsolete nodes when its vertices exceed twice the number of records by more than this.
   */
  readonly straysMax: number;
};

export const ROUTE_DEFAULTS: RouteOptions = { advertiseBurst: 5, advertiseUs: 225_000, treesMax: 16, straysMax: 64 };
