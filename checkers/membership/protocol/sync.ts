/**
 * Rules for synchronizing membership records: neighbours compare their records periodically, and exchange those that
 * differ. Flooding usually delivers a record first, so without these rules a broken comparison would show only after an
 * unlucky loss.
 */
import type { Numbers, Version } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { compareVersions } from "./values.ts";

export type SyncLimits = Numbers<"resyncUs" | "digestUs">;

export function syncRules(node: NodeModel, limits: SyncLimits, isNews: (version: Version) => boolean): void {
  const obligations = node.obligations("membership-gossip");
  const compare = obligations.deadlines(() => "compare its records with those of a neighbour");
  const ask = obligations.deadlines((about) => `ask for the newer record of ${about} that a digest listed`);
  const send = obligations.deadlines((peer) => `send ${peer} the records that it lacks`);

  const reviewLinks = (): void => {
    if (node.active.length === 0) compare.remove();
    else if (node.openedUs.gm !== undefined) compare.expect(2 * limits.resyncUs);
  };
  node.on("opened", reviewLinks);
  node.on("view", ({ dropped }) => {
    reviewLinks();
    // A node need not continue an exchange with a former neighbour.
    for (const peer of dropped) send.remove(peer);
    if (dropped.length > 0) ask.open.clear();
  });
  node.on("record", ({ about }) => ask.remove(about));

  const isOutdated = (version: Version): boolean => {
    const held = node.records.get(version.node);
    return held !== undefined && compareVersions(held, version) > 0;
  };

  node.onReceived("gm", (message, peer) => {
    if (!node.active.includes(peer)) return;
    if (message.type === "digest") {
      for (const version of message.versions) if (isNews(version)) ask.expect(limits.digestUs, version.node);
      if (message.versions.some(isOutdated)) send.expect(limits.digestUs, peer);
    } else if (message.type === "want" && message.nodes.some((name) => node.records.has(name))) {
      send.expect(limits.digestUs, peer);
    }
  });

  node.onSent("gm", (message, peer) => {
    if (message.type === "records") send.remove(peer);
    else if (message.type === "want") for (const about of message.nodes) ask.remove(about);
    else if (message.type === "summary" || message.type === "digest") {
      compare.remove();
      reviewLinks();
    }
  });
}
