/** An overlay that does what a test says: each host looks every few milliseconds at who its neighbours should be. */
import type { Host } from "../../sim/host.ts";
import type { NeighbourChange, Overlay } from "./overlay/overlay.ts";

const LOOK_US = 5_000;

/** Who is whose neighbour, as the test wants it. */
export class Topology {
  readonly recommended: { readonly self: string; readonly peer: string }[] = [];
  readonly checked: { readonly self: string; readonly peer: string }[] = [];
  /** The sorted view of each node. A change replaces the array, as overlays keep the one that they have seen. */
  readonly #views: Map<string, readonly string[]> = new Map();

  link(a: string, b: string): void {
    this.claim(a, b);
    this.claim(b, a);
  }

  /** One direction only: `a` has `b` in its view. */
  claim(a: string, b: string): void {
    this.#views.set(a, [...new Set([...this.neighboursOf(a), b])].sort());
  }

  unlink(a: string, b: string): void {
    this.#views.set(
      a,
      this.neighboursOf(a).filter((peer) => peer !== b),
    );
    this.#views.set(
      b,
      this.neighboursOf(b).filter((peer) => peer !== a),
    );
  }

  /** Takes a node out of everybody's view, and everybody out of its own. */
  isolate(node: string): void {
    for (const other of [...this.neighboursOf(node), ...this.#views.keys()]) this.unlink(node, other);
  }

  ring(names: readonly string[]): void {
    names.forEach((name, i) => {
      this.link(name, names[(i + 1) % names.length]!);
    });
  }

  neighboursOf(node: string): readonly string[] {
    return this.#views.get(node) ?? [];
  }

  overlayOf(host: Host): Overlay {
    let active = this.neighboursOf(host.name);
    const listeners: ((change: NeighbourChange) => void)[] = [];
    const change = (kind: "up" | "down", peer: string, next: readonly string[]): void => {
      active = next;
      for (const listener of listeners) listener({ kind, peer });
    };
    const look = (): void => {
      const wanted = this.neighboursOf(host.name);
      for (const peer of active) {
        if (!wanted.includes(peer)) {
          change(
            "down",
            peer,
            active.filter((other) => other !== peer),
          );
        }
      }
      for (const peer of wanted) if (!active.includes(peer)) change("up", peer, [...active, peer].sort());
      host.timers.after(LOOK_US, look);
    };
    host.timers.after(LOOK_US, look);
    return {
      self: host.name,
      activeView: () => active,
      passiveView: () => [],
      onChange: (listener) => listeners.push(listener),
      recommend: (peer) => this.recommended.push({ self: host.name, peer }),
      checkNow: (peer) => this.checked.push({ self: host.name, peer }),
      setShortViewSource: () => {},
      setSizeSource: () => {},
    };
  }
}

export function namesUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `n${i + 1}`);
}
