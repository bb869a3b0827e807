/** What both detectors share: neighbours are probed in turn, and only probes that stayed unanswered count as silence. */
import type { Numbers } from "./boundary.ts";
import { SLACK_US } from "./duties.ts";
import type { NodeModel } from "./node.ts";

export type RoundLimits = Numbers<"startUs" | "roundUs" | "lateUs">;

export type Probe = { readonly sequence: number; readonly atUs: number; readonly waitUs: number };

/** What a node has sent to one neighbour. */
export type Watched = {
  /** Without an answer, and without a long pause of the node since. */
  unanswered: Probe[];
  /** The probe that began the current wait. After a pause it is unknown until the next answer. */
  wait: Probe | null | "unknown";
  /** When the link came up, or the node's last long pause ended. */
  listensSinceUs: number;
};

export class Rounds {
  readonly watched: Map<string, Watched> = new Map();
  /** The dropped neighbours of this instant, whose verdict is reported after the view. */
  readonly dropped: Map<string, Watched> = new Map();
  readonly #node: NodeModel;
  readonly #limits: RoundLimits;
  readonly #layer: "ping" | "swim";
  readonly #probed: (peer: string) => void;

  constructor(node: NodeModel, limits: RoundLimits, layer: "ping" | "swim") {
    this.#node = node;
    this.#limits = limits;
    this.#layer = layer;
    const rules = node.rules("membership-probes");
    const round = rules.duties(() => "probe its next neighbour");
    const check = rules.duties((peer) => `probe ${peer}, which another node dropped,`);
    let turns: string[] = [];
    let passes = 0;
    let lastUs = Number.NEGATIVE_INFINITY;

    node.on("view", ({ added, dropped }) => {
      for (const peer of dropped) {
        this.dropped.set(peer, this.watched.get(peer)!); // it was added before
        this.watched.delete(peer);
      }
      const wait = node.hasFired(node.awakeUs) ? null : "unknown";
      for (const peer of added) this.watched.set(peer, { unanswered: [], wait, listensSinceUs: node.nowUs });
      if (dropped.length === turns.length) round.settle();
      if (dropped.includes(turns[0] ?? "")) passes = 0;
      turns = [...turns.filter((peer) => !dropped.includes(peer)), ...added];
      if (turns.length > 0) round.owe(Math.max(2 * limits.roundUs, this.#startedByUs - node.nowUs));
    });
    node.on("record", ({ about, before, after }) => {
      if (before === undefined || after === undefined || about === node.self) return;
      // The duty is met before the next record is accepted, so it stands for one probe.
      for (const peer of node.active)
        if (before.activeView.includes(peer) && !after.activeView.includes(peer)) check.owe(0, peer);
    });
    node.on("resumed", ({ pausedAtUs }) => this.#resume(pausedAtUs));

    this.#probed = (peer) => {
      if (node.step?.layer === "overlay" && layer === "swim") return; // an accused new neighbour; see swim.ts
      if (node.step !== null) {
        if (!check.settle(peer)) rules.fail(`probed ${peer} out of turn without a reason`);
        return;
      }
      // Any order will do in which no neighbour misses more than two turns of the view.
      passes = peer === turns[0] ? 0 : passes + 1;
      if (!node.hasSlack || passes > 2 * turns.length || !turns.includes(peer))
        rules.equal(peer, turns[0], "probed the wrong neighbour");
      rules.pace(node.openedUs[layer] ?? 0, limits.startUs, "began to probe");
      rules.pace(lastUs, limits.roundUs, "probed again");
      lastUs = node.nowUs;
      turns = [...turns.filter((other) => other !== peer), peer];
      round.renew(2 * limits.roundUs);
    };
  }

  /** Returns whether the probe certainly begins a wait. */
  probe(peer: string, sequence: number, waitUs: number): boolean {
    this.#probed(peer);
    const watched = this.watched.get(peer);
    if (watched === undefined) return false;
    const probe = { sequence, atUs: this.#node.nowUs, waitUs };
    watched.unanswered.push(probe);
    if (watched.wait !== null) return false;
    watched.wait = probe;
    return true;
  }

  /**
   * An answer counts for its probe and all earlier ones. `isAccepted` is what the node says; returns whether it had to
   * accept the answer.
   */
  answer(peer: string, sequence: number, isAccepted: boolean): boolean {
    const watched = this.watched.get(peer);
    if (watched === undefined) return false;
    const { wait } = watched;
    watched.unanswered = watched.unanswered.filter((probe) => probe.sequence > sequence);
    const ends = wait === "unknown" ? isAccepted : wait !== null && sequence >= wait.sequence;
    if (ends && this.#node.hasFired(this.#node.awakeUs)) watched.wait = null;
    return ends;
  }

  get #startedByUs(): number {
    return (this.#node.openedUs[this.#layer] ?? 0) + 2 * this.#limits.startUs;
  }

  /** A node that missed a round by more than `lateUs` knows that it was paused. */
  #resume(pausedAtUs: number): void {
    const { nowUs } = this.#node;
    const roundByUs = Math.max(pausedAtUs + 2 * this.#limits.roundUs, this.#startedByUs);
    const isLong = nowUs - roundByUs > this.#limits.lateUs + SLACK_US;
    for (const watched of this.watched.values()) {
      watched.wait = "unknown";
      if (!isLong) continue;
      watched.unanswered = [];
      watched.listensSinceUs = nowUs;
    }
  }
}
