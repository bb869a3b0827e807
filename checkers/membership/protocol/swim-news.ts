/**
 * SWIM's news: a node accepts exactly the newer news that it receives, passes it on the set number of times, and
 * refutes accusations of itself.
 */
import type { News, Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";

export type NewsLimits = Numbers<"repeatFactor" | "newsMax">;

const RANK = { alive: 0, suspect: 1, dead: 2 } as const;
const SILENT_REPLIES_MAX = 2;

/** Returns what the node must hold of a peer. */
export function swimNewsRules(node: NodeModel, limits: NewsLimits): (peer: string) => News | undefined {
  const rules = node.rules("membership-news");
  const refute = rules.duties(() => "refute an accusation");
  const held = new Map<string, News>();
  const queue = new Map<string, { readonly news: News; left: number }>();
  let accepted: News[] = [];
  let own: News | null = null;
  /** The highest incarnation in which the node has heard itself accused. */
  let accusedIn = -1;
  let refuteAbove = -1;

  const spread = (news: News): void => {
    const left = limits.repeatFactor * Math.max(1, node.records.size).toString(2).length;
    queue.delete(news.node);
    queue.set(news.node, { news, left });
  };

  const hearOfSelf = ({ condition, incarnation }: News): void => {
    if (condition === "alive" || own === null) return;
    if (incarnation < own.incarnation) {
      spread(own);
      return;
    }
    accusedIn = Math.max(accusedIn, incarnation);
    refuteAbove = Math.max(refuteAbove, incarnation);
    refute.oweAfterDisk();
  };

  /** Returns whether the news is newer than what is held. */
  const hear = (news: News): boolean => {
    if (news.node === node.self) {
      hearOfSelf(news);
      return false;
    }
    const known = held.get(news.node);
    const wasAccused = known !== undefined && known.condition !== "alive";
    if (
      known !== undefined &&
      (news.incarnation - known.incarnation || RANK[news.condition] - RANK[known.condition]) <= 0
    ) {
      if (wasAccused && news.condition === "alive") spread({ ...known, condition: "suspect" });
      return false;
    }
    held.set(news.node, news);
    if (wasAccused || news.condition !== "alive") spread(news);
    return true;
  };

  node.onReceived("swim", (message, peer) => {
    const all: News[] = [{ node: peer, condition: "alive", incarnation: message.incarnation }, ...message.news];
    if (message.kind === "relayed-ack")
      all.push({ node: message.target, condition: "alive", incarnation: message.targetIncarnation });
    const expected = all.filter(hear);
    accepted = [];
    return () => rules.same(accepted, expected, "accepted the wrong news");
  });

  node.on("fact", (fact) => {
    if (fact.kind === "answered") return;
    if (fact.kind === "own") {
      const isFirst = own === null;
      own = { node: node.self, condition: "alive", incarnation: fact.version };
      if (isFirst) return;
      if (fact.version > accusedIn + 1) rules.fail(`raised its incarnation to ${fact.version} without an accusation`);
      if (fact.version > refuteAbove) refute.settle();
      spread(own);
      return;
    }
    const news = { node: fact.peer, condition: fact.condition, incarnation: fact.version };
    if (node.step !== null) {
      accepted.push(news);
      return;
    }
    const condition = fact.kind === "concluded" ? "dead" : "suspect";
    rules.equal(news, { condition, incarnation: held.get(fact.peer)?.incarnation ?? 0 }, "drew a wrong conclusion");
    held.set(news.node, news);
    spread(news);
  });

  node.on("incarnationRefused", () => {
    refute.settle();
    refuteAbove = -1;
  });

  node.onSent("swim", ({ incarnation, news }, peer) => {
    rules.equal(incarnation, own?.incarnation, "sent a wrong incarnation");
    // The news about the receiver comes first. The node may choose the rest, as each is sent only so often.
    const chosen = node.hasSlack ? news.map((each) => each.node) : [];
    const due = [...new Set([peer, ...chosen, ...queue.keys()])]
      .flatMap((name) => queue.get(name) ?? [])
      .slice(0, limits.newsMax);
    rules.same(
      news,
      due.map((waiting) => waiting.news),
      `passed wrong news to ${peer}`,
    );
    for (const waiting of due) {
      queue.delete(waiting.news.node);
      if (--waiting.left > 0) queue.set(waiting.news.node, waiting);
    }
  });

  if (node.hasAddedObligations) demandAccusations(node, held);
  return (peer) => held.get(peer);
}

/** A running peer can refute only what it hears, so a node that keeps answering it must repeat the accusation. */
function demandAccusations(node: NodeModel, held: ReadonlyMap<string, News>): void {
  const obligations = node.obligations("membership-news");
  const silentReplies = new Map<string, number>();
  node.onSent("swim", ({ kind, news }, peer) => {
    const condition = held.get(peer)?.condition ?? "alive";
    if (condition === "alive" || news.some((each) => each.node === peer)) silentReplies.delete(peer);
    else if (kind === "ack") silentReplies.set(peer, (silentReplies.get(peer) ?? 0) + 1);
    if ((silentReplies.get(peer) ?? 0) > SILENT_REPLIES_MAX)
      obligations.fail(`holds ${peer} ${condition} and keeps answering it, but gives it no chance to refute that`);
  });
}
