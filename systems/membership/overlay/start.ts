/**
 * Runs the overlay on a host: connects the pure state machine of core.ts to a socket, a timer, the view file and the
 * failure detector.
 *
 * After each event it asserts that the views' invariants hold, that exactly the neighbours are watched, and that the
 * messages sent agree with the changes of the view.
 */
import type { DatagramSocket, Host } from "../../../sim/host.ts";
import { Listeners } from "../listeners.ts";
import { Alarm } from "../alarm.ts";
import type { Detector, DetectorCallbacks, DownReason } from "../detector/detector.ts";
import type { DetectorOptions } from "../detector/options.ts";
import { startDetector } from "../detector/start.ts";
import { HyParView, type Send } from "./core.ts";
import { type OverlayMessage, overlayCodec } from "./message.ts";
import type { DownRecord, ViewRecord } from "../../../checkers/membership/record.ts";
import { checkOverlayOptions, type OverlayOptions } from "./options.ts";
import type { ClosableOverlay, NeighbourChange } from "./overlay.ts";
import { loadViews, ViewFile } from "./storage.ts";
import { compare } from "./views.ts";

export type OverlayStart = { readonly overlay: OverlayOptions; readonly detector: DetectorOptions };

/** Loads the views that the last boot saved, and starts joining. Throws RangeError for invalid options. */
export async function startOverlay(host: Host, options: OverlayStart): Promise<ClosableOverlay> {
  checkOverlayOptions(options.overlay);
  const stored = await loadViews(host, options.overlay.folder);
  const node = new OverlayNode(host, options.overlay, stored);
  await node.start(options.detector);
  return node;
}

class OverlayNode implements ClosableOverlay {
  readonly self: string;
  readonly #host: Host;
  readonly #options: OverlayOptions;
  readonly #core: HyParView;
  readonly #file: ViewFile;
  readonly #alarm: Alarm;
  readonly #listeners: Listeners<NeighbourChange>;
  #detector: Detector | null = null;
  #socket: DatagramSocket<OverlayMessage> | null = null;
  #sizeSource: () => number = () => 1;
  #isSettling = false;
  /** The version of the views that was last checked and reported to monitors, or -1 before the first report. */
  #reportedVersion = -1;

  constructor(host: Host, options: OverlayOptions, stored: readonly string[]) {
    this.self = host.name;
    this.#host = host;
    this.#listeners = new Listeners(host);
    this.#options = options;
    this.#core = new HyParView({ self: host.name, options, random: host.random, stored, nowUs: this.#nowUs() });
    const { views } = this.#core;
    this.#file = new ViewFile(host, options, () => [...views.active, ...views.passive]);
    this.#alarm = new Alarm(host, () => this.#step((nowUs) => this.#core.tick(nowUs)));
  }

  async start(detector: DetectorOptions): Promise<void> {
    const callbacks: DetectorCallbacks = {
      onDown: (peer, reason, sinceUs) => this.#onDown(peer, reason, sinceUs),
      // Skip the state machine for pings from neighbours. They are the most frequent event, and do not affect the
      // overlay.
      onProbe: (peer) => {
        if (!this.#core.views.has(peer)) this.#step(() => this.#core.onProbe(peer));
      },
      clusterSize: () => this.#sizeSource(),
    };
    this.#detector = await startDetector(this.#host, detector, callbacks);
    this.#socket = this.#host.net.open<OverlayMessage>({
      port: this.#options.port,
      codec: overlayCodec,
      sync: true,
      onMessage: (message, from) => this.#onMessage(from.host, message),
    });
    this.#step(() => {});
  }

  activeView(): readonly string[] {
    return this.#core.views.active;
  }

  passiveView(): readonly string[] {
    return this.#core.views.passive;
  }

  onChange(listener: (change: NeighbourChange) => void): void {
    this.#listeners.add(listener);
  }

  recommend(peer: string): void {
    this.#step((nowUs) => this.#core.recommend(peer, nowUs));
  }

  checkNow(peer: string): void {
    this.#detector?.checkNow(peer);
  }

  setShortViewSource(source: () => string | null): void {
    this.#core.shortViewSource = source;
  }

  setSizeSource(source: () => number): void {
    this.#sizeSource = source;
  }

  setGoneSource(isGone: (peer: string) => boolean): void {
    this.#core.views.isGone = isGone;
  }

  drop(peer: string): void {
    this.#step((nowUs) => this.#core.drop(peer, nowUs));
  }

  close(): void {
    this.#core.close();
  }

  #nowUs(): number {
    return this.#host.clock.monotonicUs();
  }

  #onMessage(from: string, message: OverlayMessage): void {
    if (message.kind === "forward-join") this.#assertWalk(from, message);
    const wasNeighbour = this.#core.views.has(from);
    this.#step((nowUs) => this.#core.receive(from, message, nowUs));
    if (message.kind === "disconnect" && wasNeighbour) this.#observeDown(from, "disconnect", this.#nowUs());
  }

  /**
   * Asserts that a forward-join walk has visited its sender but not this node, and that each hop has reduced its time
   * to live. All nodes must use the same walk length.
   */
  #assertWalk(from: string, { node, ttl, seen }: OverlayMessage & { readonly kind: "forward-join" }): void {
    const isNew = seen.includes(from) && !seen.includes(this.self);
    const isShorter = seen.length + ttl === this.#options.activeWalkLength + 1;
    this.#host.always(isNew && isShorter, "overlay-walk", () => ({ from, node, ttl, seen }));
  }

  #onDown(peer: string, reason: DownReason, sinceUs: number): void {
    this.#step((nowUs) => this.#core.onFailed(peer, nowUs));
    this.#observeDown(peer, reason, sinceUs);
  }

  /**
   * Runs one step of the state machine, then sends its messages and notifies listeners. If a listener triggers another
   * step, the outer call handles that step's output too.
   */
  #step(step: (nowUs: number) => void): void {
    const nowUs = this.#nowUs();
    step(nowUs);
    if (this.#isSettling) return;
    this.#isSettling = true;
    while (this.#core.hasOutput) {
      const { sends, changes } = this.#core.drain();
      for (const { to, message } of sends) this.#socket!.send({ host: to, port: this.#options.port }, message);
      for (const { kind, peer } of changes) {
        if (kind === "up") this.#detector!.watch(peer);
        else this.#detector!.unwatch(peer);
      }
      this.#assertNotified(sends, changes);
      for (const change of changes) this.#listeners.notify(change);
    }
    this.#isSettling = false;
    if (this.#core.views.version !== this.#reportedVersion) this.#reportViews();
    this.#alarm.set(this.#core.dueUs, nowUs);
  }

  /**
   * Asserts that each dropped neighbour is sent a disconnect, and that each peer that is sent an acceptance is in the
   * active view.
   */
  #assertNotified(sends: readonly Send[], changes: readonly NeighbourChange[]): void {
    for (const { kind, peer } of changes) {
      const isNotified = kind === "up" || sends.some(({ to, message }) => to === peer && message.kind === "disconnect");
      this.#host.always(isNotified, "overlay-tells", () => `it dropped ${peer} without sending it a disconnect`);
    }
    for (const { to, message } of sends) {
      const isYes = message.kind === "neighbour-accept" || message.kind === "join-success";
      this.#host.always(
        !isYes || this.#core.views.has(to),
        "overlay-tells",
        () => `it accepts ${to}, but has not added it as a neighbour`,
      );
    }
  }

  #reportViews(): void {
    const { views } = this.#core;
    if (this.#reportedVersion >= 0) this.#file.changed();
    this.#reportedVersion = views.version;
    const { active, passive } = views;
    const fault = views.fault();
    this.#host.always(fault === null, "overlay-views", () => ({ fault, active, passive }));
    const watched = [...this.#detector!.watched()].sort(compare);
    const areSame = watched.length === active.length && active.every((peer, i) => peer === watched[i]);
    this.#host.always(areSame, "overlay-watches-neighbours", () => ({
      about: "the watched nodes",
      actual: watched,
      expected: active,
    }));
    const { incarnation } = this.#host.boot;
    this.#host.observe("membership.view", (): ViewRecord => ({ host: this.self, incarnation, active, passive }));
  }

  #observeDown(peer: string, reason: DownReason, sinceUs: number): void {
    const { incarnation } = this.#host.boot;
    const down: DownRecord = { host: this.self, incarnation, peer, reason, sinceUs };
    this.#host.observe("membership.down", () => down);
  }
}
