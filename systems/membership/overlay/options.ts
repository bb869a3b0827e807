/**
 * The options of the overlay. The defaults are lashup's.
 *
 * View sizes follow HyParView (DSN 2007, section 4): log10(n) + c active neighbours, and k times as many nodes in the
 * passive view. lashup uses log10(n) = 4, c = 3 and k = 6.
 */

/**
 * The options of the HyParView overlay (DSN 2007). A jittered time is drawn on each use, as once or twice its value.
 */
export type OverlayOptions = {
  /** The datagram port, the same at every node. */
  readonly port: number;
  /** The names of the hosts through which a node joins. A node ignores its own name in this list. */
  readonly contacts: readonly string[];
  /** Maximum number of neighbours of a node. */
  readonly activeViewMax: number;
  /** Maximum size of the passive view, which holds the candidates for replacing neighbours. */
  readonly passiveViewMax: number;
  /** Maximum number of hops of the random walk that introduces a joining node (ARWL in the HyParView paper). */
  readonly activeWalkLength: number;
  /**
   * A join's random walk adds the joining node to the passive view where it has this many hops left (PRWL in the
   * HyParView paper).
   */
  readonly passiveWalkLength: number;
  /** The delay from boot to the first attempt to join. Jittered. */
  readonly firstJoinUs: number;
  /** The pause between a join's timeout and the next attempt. Jittered. */
  readonly joinUs: number;
  /** A join request is abandoned if it gets no response within this time. */
  readonly joinTimeoutUs: number;
  /** Maximum joins accepted per second while the active view is full, when each join evicts a neighbour. */
  readonly joinsWhenFullMax: number;
  /** Maximum joins accepted per second while the active view is not full. */
  readonly joinsMax: number;
  /** The delay from boot to the first search for more neighbours. Jittered. */
  readonly firstNeighbourUs: number;
  /** The interval between checks for missing neighbours while the node has enough. Jittered. */
  readonly neighbourUs: number;
  /** The interval between searches for neighbours while the active view is less than three quarters full. Jittered. */
  readonly neighbourShortUs: number;
  /** The interval between searches for neighbours while the node has none. Jittered. */
  readonly neighbourAloneUs: number;
  /**
   * While a node has too few neighbours, every n-th search also asks a node that has few neighbours according to global
   * membership.
   */
  readonly shortViewEvery: number;
  /** A neighbour request times out after this many times the interval of the search that sent it. */
  readonly silenceFactor: number;
  /** Multiplied by `silenceFactor`, the timeout of a neighbour request sent by `recommend`. */
  readonly recommendUs: number;
  /** The delay from boot to the first shuffle, which exchanges known nodes to refresh passive views. Jittered. */
  readonly firstShuffleUs: number;
  /** The usual interval between shuffles of the passive view. Jittered. */
  readonly shuffleUs: number;
  /** The interval between shuffles while the passive view is less than half full. Jittered. */
  readonly shuffleSparseUs: number;
  /** The delay before retrying a shuffle while the node has no neighbour. Jittered. */
  readonly shuffleAloneUs: number;
  /** Maximum number of times that a shuffle message is forwarded on its random walk. */
  readonly shuffleWalkLength: number;
  /** The folder in which the node's views are saved. */
  readonly folder: string;
  /** Changed views are written to disk at most once per this interval. */
  readonly saveUs: number;
};

const SECOND_US = 1_000_000;

export const OVERLAY_DEFAULTS: OverlayOptions = {
  port: 7100,
  contacts: [],
  activeViewMax: 7,
  passiveViewMax: 42,
  activeWalkLength: 8,
  passiveWalkLength: 5,
  firstJoinUs: 5_100_000,
  joinUs: SECOND_US,
  joinTimeoutUs: SECOND_US,
  joinsWhenFullMax: 25,
  joinsMax: 1,
  firstNeighbourUs: 30 * SECOND_US,
  neighbourUs: 10 * SECOND_US,
  neighbourShortUs: 2 * SECOND_US,
  neighbourAloneUs: 500_000,
  shortViewEvery: 5,
  silenceFactor: 3,
  recommendUs: 60 * SECOND_US,
  firstShuffleUs: 5 * SECOND_US,
  shuffleUs: 60 * SECOND_US,
  shuffleSparseUs: 5 * SECOND_US,
  shuffleAloneUs: 10 * SECOND_US,
  shuffleWalkLength: 5,
  folder: "/overlay",
  saveUs: SECOND_US,
};

/** Throws a RangeError that names the first invalid option. */
export function checkOverlayOptions(options: OverlayOptions): void {
  for (const [name, value] of Object.entries(options)) {
    if (typeof value === "number" && !(Number.isInteger(value) && value >= 1)) {
      throw new RangeError(`overlay option ${name}: expected an integer from 1 on, found ${value}`);
    }
  }
  if (options.passiveWalkLength > options.activeWalkLength) {
    throw new RangeError(
      `overlay option passiveWalkLength: ${options.passiveWalkLength} is above activeWalkLength ${options.activeWalkLength}`,
    );
  }
}
