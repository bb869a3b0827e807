/**
 * The overlay's interface to the other layers of membership: a small set of neighbours, kept symmetric and monitored
 * for failures.
 *
 * The views are those of HyParView (Leitão, Pereira, Rodrigues, DSN 2007). The active view holds the few neighbours
 * that this node communicates with and monitors. The passive view is a larger reserve from which failed neighbours are
 * replaced.
 */

export type NeighbourChange = { readonly kind: "up" | "down"; readonly peer: string };

/** The few neighbours that this node talks to and monitors. */
export type Overlay = {
  /** The name of this node. */
  readonly self: string;
  /** Returns this node's neighbours, sorted by code units. The list never changes; each change creates a new one. */
  activeView(): readonly string[];
  /**
   * Returns the candidates for replacing neighbours, sorted by code units. The list never changes; each change creates
   * a new one.
   */
  passiveView(): readonly string[];
  /**
   * Registers a listener that is called after each change of the active view, in the same event. It must be
   * synchronous, and must not settle a promise.
   */
  onChange(listener: (change: NeighbourChange) => void): void;
  /**
   * Asks the peer to become a neighbour, with high priority. This is how partitions are healed. Does nothing for this
   * node itself or an existing neighbour.
   */
  recommend(peer: string): void;
  /**
   * Pings a neighbour immediately, for example because another node has dropped it. Does nothing if the peer is not a
   * neighbour.
   */
  checkNow(peer: string): void;
  /**
   * Sets the function that suggests a node with few neighbours, or returns null. While this node has too few
   * neighbours, it occasionally asks the suggested node.
   */
  setShortViewSource(source: () => string | null): void;
  /**
   * Sets the function that returns the cluster's size, on which the failure detector's timeouts and repetitions depend.
   * Without it, the size is 1.
   */
  setSizeSource(source: () => number): void;
};

/** The overlay, including the internal methods that only the member list uses. */
export type ClosableOverlay = Overlay & {
  /** Sets the test for nodes that have left. They are not added to the passive view, but may still request a link. */
  setGoneSource(isGone: (peer: string) => boolean): void;
  /** Drops the link to the peer, if there is one. If the peer has left, it is also removed from the passive view. */
  drop(peer: string): void;
  /** Stops seeking neighbours, and refuses new ones from now on. */
  close(): void;
};
