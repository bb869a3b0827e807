/** SWIM's news: an accused node gets the chance to refute, does so, and is believed. */
import type { News, SwimWire } from "./boundary.ts";
import type { NodeModel } from "./node.ts";

const RANK = { alive: 0, suspect: 1, dead: 2 } as const;
const KINDS: readonly string[] = ["ping", "ack", "ping-request", "relayed-ack"];
const SILENT_REPLIES_MAX = 2;

export function swimNewsRules(node: NodeModel): void {
  /** The newest news of each peer that the node has received or concluded. */
  const held = new Map<string, News>();
  demandAccusations(node, held);
  demandRefutations(node, held);

  node.onReceived("swim", (message, peer) => {
    for (const news of newsIn(message, peer)) {
      const known = held.get(news.node);
      const isNewer =
        known === undefined ||
        (news.incarnation - known.incarnation || RANK[news.condition] - RANK[known.condition]) > 0;
      if (isNewer && news.node !== node.self) held.set(news.node, news);
    }
  });

  node.on("fact", (fact) => {
    if ((fact.kind === "heard" || fact.kind === "concluded") && node.handling === null)
      held.set(fact.peer, { node: fact.peer, condition: fact.condition, incarnation: fact.version });
  });
}

/** A message also shows that its sender is alive, and a relayed answer shows that its target is. */
function newsIn(message: SwimWire, peer: string): News[] {
  if (!KINDS.includes(message.kind)) return [];
  const all: News[] = [{ node: peer, condition: "alive", incarnation: message.incarnation }, ...message.news];
  if (message.kind === "relayed-ack")
    all.push({ node: message.target, condition: "alive", incarnation: message.targetIncarnation });
  return all.filter(({ condition }) => condition in RANK);
}

/** A running peer can refute only what it hears, so a node that keeps answering it must repeat the accusation. */
function demandAccusations(node: NodeModel, held: ReadonlyMap<string, News>): void {
  const obligations = node.obligations("membership-news");
  const silentReplies = new Map<string, number>();
  node.onSent("swim", ({ kind, news }, peer) => {
    if (!KINDS.includes(kind)) return;
    const condition = held.get(peer)?.condition ?? "alive";
    if (condition === "alive" || news.some((each) => each.node === peer)) silentReplies.delete(peer);
    else if (kind === "ack") silentReplies.set(peer, (silentReplies.get(peer) ?? 0) + 1);
    if ((silentReplies.get(peer) ?? 0) > SILENT_REPLIES_MAX)
      obligations.fail(`holds ${peer} ${condition} and keeps answering it, but gives it no chance to refute that`);
  });
}

/** Attach these rules before `held` follows the node's conclusions, because they compare a conclusion with it. */
function demandRefutations(node: NodeModel, held: ReadonlyMap<string, News>): void {
  const obligations = node.obligations("membership-news");
  const refute = obligations.duties(() => "refute an accusation");
  let own = Number.POSITIVE_INFINITY;
  /** The highest incarnation in which the node has heard itself accused. */
  let accusedIn = -1;

  node.onReceived("swim", (message, peer) => {
    for (const news of newsIn(message, peer)) {
      if (news.node !== node.self || news.condition === "alive" || news.incarnation < own) continue;
      accusedIn = Math.max(accusedIn, news.incarnation);
      refute.oweAfterDisk(0);
    }
  });

  node.on("fact", (fact) => {
    if (fact.kind === "own") {
      own = fact.version;
      if (own > accusedIn) refute.settle();
    } else if (fact.kind === "concluded") {
      const newest = held.get(fact.peer);
      if (newest?.condition === "alive" && newest.incarnation > fact.version)
        obligations.fail(`declared ${fact.peer} dead, but had received its refutation in ${newest.incarnation}`);
    }
  });

  // The next accusation makes the node try again.
  node.on("incarnationRefused", () => {
    refute.settle();
    accusedIn = -1;
  });
}
