/** What the overlay does of its own accord: joins, looks for neighbours and shuffles, each when it is due and not before. */
import type { OverlayWire } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import type { OverlayLimits, Requests } from "./requests.ts";
import { reachOf } from "./routes.ts";
import { without } from "./values.ts";

export function overlayTimerRules(node: NodeModel, limits: OverlayLimits, requests: Requests): void {
  const rules = node.rules("membership-overlay");
  const contacts = without(limits.contacts, [node.self]);
  const join = rules.duties(() => "try to join");
  const look = rules.duties(() => "ask a candidate, though it lacks neighbours,");
  const shuffle = rules.duties(() => "start a shuffle");
  const recommended = rules.duties((peer) => `ask the recommended node ${peer}`);
  let isJoined = false;
  let firstLookByUs = 0;
  /** When each was last done, and the least time until the next. */
  const last: { [name in "join" | "look" | "short" | "shuffle"]?: [number, number] } = {};
  const pace = (name: keyof typeof last, what: string, gapUs: number): void => {
    rules.pace(...(last[name] ?? [0, 0]), what);
    last[name] = [node.nowUs, gapUs];
  };
  let looksWithoutShortView = 0;

  const isShort = (): boolean => isJoined && node.active.length * 4 < limits.activeViewMax * 3;
  const reviewLook = (intervalUs = Math.max(limits.neighbourUs, limits.neighbourShortUs)): void => {
    if (!isShort() || node.passive.every((peer) => requests.get(peer) !== undefined)) look.settle();
    else
      look.owe(
        Math.max(2 * (node.active.length === 0 ? limits.neighbourAloneUs : intervalUs), firstLookByUs - node.nowUs),
      );
  };

  node.on("viewFile", ({ step, names }) => {
    if (step !== "loaded" && step !== "unreadable") return;
    isJoined = names.length > 0;
    last.join = [node.nowUs, limits.firstJoinUs];
    last.shuffle = [node.nowUs, limits.firstShuffleUs];
  });

  node.on("view", ({ isFirst, added, dropped }) => {
    if (isFirst) {
      firstLookByUs = node.nowUs + 2 * (isJoined ? limits.firstJoinUs : limits.firstNeighbourUs);
      if (!isJoined && contacts.length > 0) join.owe(2 * limits.firstJoinUs);
    }
    if (added.length + dropped.length > 0) looksWithoutShortView = 0;
    if (node.active.length === 0) shuffle.settle();
    else {
      isJoined = true;
      join.settle();
      shuffle.owe(2 * Math.max(limits.shuffleUs, limits.shuffleSparseUs, limits.shuffleAloneUs, limits.firstShuffleUs));
    }
    reviewLook();
  });

  node.on("recommended", (peer) => {
    if (!node.active.includes(peer)) recommended.owe(0, peer);
  });

  /** The reachable strangers with the fewest neighbours. */
  const shortViews = (): string[] => {
    const strangers = without(reachOf(node), [node.self, ...node.active]).flatMap(
      (peer) => node.records.get(peer) ?? [],
    );
    const fewest = Math.min(...strangers.map(({ activeView }) => activeView.length));
    return strangers.filter(({ activeView }) => activeView.length === fewest).map((record) => record.node);
  };

  /** A look asks one candidate, and now and then a node with a short view. */
  const checkLook = (peer: string, intervalUs: number): void => {
    const isSecond = last.look?.[0] === node.nowUs;
    if (!isSecond) pace("look", "looked for neighbours again", Math.min(intervalUs, limits.neighbourAloneUs));
    if (!isShort()) rules.fail(`asked ${peer} to be its neighbour, though it needs none`);
    const short = node.active.length === 0 ? [] : shortViews();
    const isNew = requests.get(peer) === undefined || requests.isExpiring(peer);
    const isCandidate = !isSecond && isNew && (node.passive.includes(peer) || contacts.includes(peer));
    if (!isCandidate && !short.includes(peer))
      rules.fail(`asked ${peer}, which is neither a candidate nor short of neighbours`);
    if (isSecond)
      pace(
        "short",
        "asked a node with a short view",
        limits.shortViewEvery * Math.min(intervalUs, limits.neighbourAloneUs),
      );
    looksWithoutShortView = short.length === 0 || short.includes(peer) ? 0 : looksWithoutShortView + 1;
    if (looksWithoutShortView > 2 * limits.shortViewEvery) rules.fail("never asks a node with a short view");
    look.settle();
    firstLookByUs = 0;
  };

  const checkRequest = ({ ref, isHigh }: Extract<OverlayWire, { readonly kind: "neighbour" }>, peer: string): void => {
    const isAlone = node.active.length === 0;
    const intervalUs = isAlone ? limits.neighbourAloneUs : limits.neighbourShortUs;
    const isRecommended = recommended.settle(peer);
    const isLook = node.step === null && !isRecommended;
    if (isLook) checkLook(peer, intervalUs);
    if (node.step?.peer === peer) return; // repeated for a node that takes itself for a neighbour
    const waitUs = isRecommended ? limits.recommendUs : isLook ? intervalUs : limits.neighbourShortUs;
    const known = requests.get(peer);
    if (known !== undefined && !requests.isExpiring(peer))
      rules.equal(ref, known.ref, `replaced its open request to ${peer}`);
    const untilUs = node.nowUs + waitUs * limits.silenceFactor;
    const request = requests.add(peer, { ref, isHigh: isRecommended || isAlone, isEager: !isLook || isAlone, untilUs });
    rules.equal({ isHigh }, { isHigh: request.isHigh }, `asked ${peer} with the wrong priority`);
    reviewLook(isLook ? intervalUs : undefined);
  };

  node.onSent("overlay", (message, peer) => {
    requests.sweep();
    if (message.kind === "neighbour") checkRequest(message, peer);
    else if (message.kind === "join") {
      requests.add(peer, {
        ref: message.ref,
        isHigh: false,
        isEager: false,
        untilUs: node.nowUs + limits.joinTimeoutUs,
      });
      reviewLook();
      if (node.step !== null) return;
      if (isJoined || !contacts.includes(peer)) rules.fail(`tried to join through ${peer} without a reason`);
      pace("join", "tried to join", limits.joinTimeoutUs + limits.joinUs);
      join.renew(limits.joinTimeoutUs + 2 * limits.joinUs);
    } else if (message.kind === "shuffle" && node.step === null) {
      rules.equal(
        message,
        { node: node.self, ttl: limits.shuffleWalkLength, active: node.active },
        "started a wrong shuffle",
      );
      if (!node.active.includes(peer)) rules.fail(`sent its shuffle to ${peer}, which is no neighbour`);
      const intervalUs = message.passive.length * 2 < limits.passiveViewMax ? limits.shuffleSparseUs : limits.shuffleUs;
      pace("shuffle", "started a shuffle", intervalUs);
      shuffle.renew(2 * intervalUs);
    }
  });
}
