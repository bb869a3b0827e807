/** What one boot of a node was told. */
export type View = {
  readonly incarnation: number;
  readonly entries: Map<string, readonly string[]>;
  readonly services: Map<string, readonly string[]>;
  /** Since when a backend is in no entry of a VIP any more, by VIP and backend. */
  readonly goneSince: Map<string, number>;
  /** Since when an agent is out of reach, and since when in it. */
  readonly lostSince: Map<string, number>;
  readonly foundSince: Map<string, number>;
  stalledUs: number;
};

/** How long something has been so, as far as the host could have noticed; -1 when it is not so. */
export function staleUs(view: View, sinceUs: number | undefined, nowUs: number): number {
  return sinceUs === undefined ? -1 : nowUs - Math.max(sinceUs, view.stalledUs);
}
