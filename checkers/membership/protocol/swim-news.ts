/**
 * Rules for SWIM's status updates: a suspected node is informed of the suspicion, refutes it, and has its refutation
 * accepted.
 */
import type { News, SwimWire } from "./boundary.ts";
import type { NodeModel } from "./node.ts";

const RANK = { alive: 0, suspect: 1, dead: 2 } as const;
const KINDS: readonly string[] = ["ping", "ack", "ping-request", "relayed-ack"];
const SILENT_REPLIES_MAX = 2;

export function swimNewsRules(node: NodeModel): void {
  /** The newest status of each peer that the node has received or concluded. */
  const held = new Map<string, News>();
  demandSuspicionNotices(node, held);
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

/**
 * Returns the status updates in a SWIM message, including implicit ones: its sender is alive, and so is the target of a
 * relayed ack.
 */
function newsIn(message: SwimWire, peer: string): News[] {
  if (!KINDS.includes(message.kind)) return [];
  const all: News[] = [{ node: peer, condition: "alive", incarnation: message.incarnation }, ...message.news];
  if (message.kind === "relayed-ack")
    all.push({ node: message.target, condition: "alive", incarnation: message.targetIncarnation });
  return all.filter(({ condition }) => condition in RANK);
}

/**
 * Checks that a node that keeps responding to a peer that it considers suspect or dead also sends that status to the
 * peer. Otherwise the peer could never refute it.
 */
function demandSuspicionNotices(node: NodeModel, held: ReadonlyMap<string, News>): void {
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

/**
 * Checks that a node refutes suspicions of itself, and does not declare a peer dead after its refutation. Register
 * these rules before the listener that updates `held`, because they compare a conclusion with the previous status.
 */
function demandRefutations(node: NodeModel, held: ReadonlyMap<string, News>): void {
  const obligations = node.obligations("membership-news");
  const refute = obligations.deadlines(() => "refute an accusation");
  let own = Number.POSITIVE_INFINITY;
  /** The highest incarnation in which the node has been reported suspect or dead, as far as it knows. */
  let suspectedIn = -1;

  node.onReceived("swim", (message, peer) => {
    for (const news of newsIn(message, peer)) {
      if (news.node !== node.self || news.condition === "alive" || news.incarnation < own) continue;
      suspectedIn = Math.max(suspectedIn, news.incarnation);
      refute.expectAfterDisk(0);
    }
  });

  node.on("fact", (fact) => {
    if (fact.kind === "own") {
      own = fact.version;
      if (own > suspectedIn) refute.remove();
    } else if (fact.kind === "concluded") {
      const newest = held.get(fact.peer);
      if (newest?.condition === "alive" && newest.incarnation > fact.version)
        obligations.fail(`declared ${fact.peer} dead, but had received its refutation in ${newest.incarnation}`);
    }
  });

  // If the disk refuses the new incarnation number, the node need not refute until it is suspected again.
  node.on("incarnationRefused", () => {
    refute.remove();
    suspectedIn = -1;
  });
}
