/** Neighbours compare summaries on new links and periodically, and exchange exactly the records that differ. */
import type { GmWire, Member, Numbers, Version } from "./boundary.ts";
import type { Expected, NodeModel, Step } from "./node.ts";
import { compareVersions, pagesOf, shown, sorted } from "./values.ts";

export type SyncLimits = Numbers<"ttl" | "recordsPerMessageMax" | "versionsPerMessageMax" | "resyncUs" | "digestUs">;

/** Across all nodes: the versions that each summary stands for, the reverse, and which of two nodes sends digests. */
export type Summaries = { readonly [name in "versions" | "summaries" | "openers"]: Map<string, string> };

type Parts = { readonly summaries: Summaries; readonly isNews: (version: Version) => boolean | undefined };

export function syncRules(node: NodeModel, limits: SyncLimits, { summaries, isNews }: Parts): void {
  const rules = node.rules("membership-sync");
  const greet = rules.duties((peer) => `send a summary to its new neighbour ${peer}`);
  const resync = rules.duties(() => "compare summaries with a neighbour");
  const digestUs = new Map<string, number>();
  let resyncUs = Number.NEGATIVE_INFINITY;

  const records = (): Member[] => sorted(node.records.keys()).map((name) => node.records.get(name)!); // its keys
  const versionsText = (): string =>
    records()
      .map((one) => `${one.node}:${one.epoch}.${one.clock}`)
      .join(" ");
  const summaryText = ({ summary }: Extract<GmWire, { readonly type: "summary" }>): string =>
    `${summary.count}/${summary.high}/${summary.low}`;
  const recordPages = (to: string, all: readonly Member[]): Expected[] =>
    pagesOf(all, limits.recordsPerMessageMax).map((page) => ({
      to,
      message: { type: "records", records: page, ttls: page.map(() => limits.ttl) },
    }));

  const linksChanged = (added: readonly string[]): void => {
    for (const peer of added) {
      greet.owe(0, peer);
      digestUs.delete(peer);
    }
    if (node.active.length === 0) resync.settle();
    else resync.owe(2 * limits.resyncUs);
  };
  node.on("opened", ({ layer }) => {
    if (layer === "gm") linksChanged(node.active);
  });
  node.on("view", ({ added }) => {
    if (node.openedUs.gm !== undefined) linksChanged(added);
  });

  node.onSent("gm", (message, peer) => {
    if (message.type !== "summary") return;
    const [summary, versions] = [summaryText(message), versionsText()];
    if (
      (summaries.versions.get(summary) ?? versions) !== versions ||
      (summaries.summaries.get(versions) ?? summary) !== summary
    )
      rules.fail(`sent the summary ${summary}, which does not identify its records ${shown(versions)}`);
    summaries.versions.set(summary, versions);
    summaries.summaries.set(versions, summary);
    rules.equal(
      message,
      { summary: { count: node.records.size }, isAnswer: node.step?.layer === "gm" },
      "sent a wrong summary",
    );
    if (message.isAnswer || greet.settle(peer)) return;
    if (!node.active.includes(peer)) rules.fail(`sent a summary to ${peer}, which is no neighbour`);
    rules.pace(resyncUs, limits.resyncUs, "compared summaries again");
    resyncUs = node.nowUs;
    resync.renew(2 * limits.resyncUs);
  });

  const digest = ({ peer, sent }: Step): Expected[] => {
    if (node.nowUs - (digestUs.get(peer) ?? Number.NEGATIVE_INFINITY) < limits.digestUs) {
      // A node need not remember when it served a stranger.
      if (node.active.includes(peer) || sent.length === 0) return [];
    }
    digestUs.set(peer, node.nowUs);
    const pages = pagesOf(records(), limits.versionsPerMessageMax);
    const endOf = (i: number): string | undefined => pages[i]?.at(-1)?.node;
    return pages.map((versions, i) => ({
      to: peer,
      message: {
        type: "digest",
        after: endOf(i - 1) ?? "",
        through: i === pages.length - 1 ? null : endOf(i),
        versions: versions.map(({ node, epoch, clock }) => ({ node, epoch, clock })),
      },
    }));
  };

  const repliesTo = (message: Exclude<GmWire, { readonly type: "records" }>, step: Step): Expected[] => {
    const { peer } = step;
    if (message.type === "want")
      return recordPages(
        peer,
        message.nodes.flatMap((name) => node.records.get(name) ?? []),
      );
    if (message.type === "summary") {
      if (summaries.versions.get(summaryText(message)) === versionsText()) return [];
      if (isOpener(node, step, summaries)) return digest(step);
      return message.isAnswer ? [] : [{ to: peer, message: { type: "summary" } }];
    }
    const { after, through, versions } = message;
    const newer = records().filter((mine) => {
      const theirs = versions.find((version) => version.node === mine.node);
      const isInRange = mine.node > after && (through === null || mine.node <= through);
      return isInRange && (theirs === undefined || compareVersions(mine, theirs) > 0);
    });
    const asked = step.sent.flatMap((sent) => ("nodes" in sent.message ? sent.message.nodes : []));
    const nodes = versions.filter((one) => isNews(one) ?? asked.includes(one.node)).map((one) => one.node);
    return [
      ...recordPages(peer, newer),
      ...(nodes.length === 0 ? [] : [{ to: peer, message: { type: "want", nodes } }]),
    ];
  };

  node.onReceived("gm", (message) =>
    message.type === "records" ? undefined : (step) => rules.replies(step, repliesTo(message, step)),
  );
}

/** One of two nodes must begin the exchange. The first summary that differs shows which. */
function isOpener({ self, hasSlack }: NodeModel, { peer, sent }: Step, { openers }: Summaries): boolean {
  if (!hasSlack) return self < peer;
  const pair = sorted([self, peer]).join(" ");
  if (!openers.has(pair)) openers.set(pair, sent.some(({ message }) => "versions" in message) ? self : peer);
  return openers.get(pair) === self;
}
