/** The information that one boot of a balancer has received: map entries, installed services and reachability. */
export type View = {
  readonly incarnation: number;
  readonly entries: Map<string, readonly string[]>;
  readonly services: Map<string, readonly string[]>;
  /** The time at which each backend disappeared from a virtual IP's entries, keyed by `vip backend`. */
  readonly goneSince: Map<string, number>;
  /** The time at which each unreachable node became unreachable. */
  readonly lostSince: Map<string, number>;
  /** The time at which each reachable node became reachable. */
  readonly foundSince: Map<string, number>;
  stalledUs: number;
};

/**
 * Returns the time since `sinceUs`, or since the host's last pause ended if that is later. Returns -1 if `sinceUs` is
 * undefined.
 */
export function staleUs(view: View, sinceUs: number | undefined, nowUs: number): number {
  return sinceUs === undefined ? -1 : nowUs - Math.max(sinceUs, view.stalledUs);
}
