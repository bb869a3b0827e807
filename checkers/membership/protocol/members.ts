/**
 * Rules for global membership: a node accepts the newer membership records that it receives, trims (expires) stale
 * records, and keeps its own record current.
 */
import type { GmWire, Numbers, Version } from "./boundary.ts";
import { rateLimit } from "./deadlines.ts";
import type { NodeModel } from "./node.ts";
import { type SyncLimits, syncRules } from "./sync.ts";
import { compareVersions, matches, shown } from "./values.ts";

export type MemberLimits = SyncLimits & Numbers<"refreshUs" | "trimAfterUs" | "trimEveryUs" | "updateUs" | "floodUs">;

/** Returns the virtual time that has passed since any node first held this version of a membership record. */
export type AgeOf = (version: Version) => number;

export function memberRules(node: NodeModel, limits: MemberLimits, ageOf: AgeOf): void {
  const obligations = node.obligations("membership-gossip");
  const trimmed = new Map<string, Version>();

  // Implementations may remember trimmed versions for different times, so a node never has to accept a trimmed version
  // again.
  const isNews = (version: Version): boolean => {
    const known = node.records.get(version.node) ?? trimmed.get(version.node);
    return version.node !== node.self && (known === undefined || compareVersions(version, known) > 0);
  };

  node.onReceived("gm", (message, peer) => {
    if (message.type !== "records") return undefined;
    const news = message.records.filter(isNews);
    return () => {
      const ignored = news.find((record) => !matches(record, node.records.get(record.node) ?? null));
      if (ignored !== undefined) obligations.fail(`ignored the newer record ${shown(ignored)} from ${peer}`);
    };
  });

  node.on("record", ({ about, before, after }) => {
    if (after === undefined && before !== undefined) trimmed.set(about, before);
  });

  ownRecordRules(node, limits);
  trimRules(node, limits, ageOf);
  floodRules(node, limits);
  syncRules(node, limits, isNews);
}

function trimRules(node: NodeModel, { trimAfterUs, trimEveryUs }: MemberLimits, ageOf: AgeOf): void {
  const obligations = node.obligations("membership-gossip");
  const trim = obligations.deadlines((about) => `trim the stale record of ${about}`);

  node.on("record", ({ about, before, after }) => {
    if (after !== undefined) {
      if (about !== node.self) trim.renew(trimAfterUs + trimEveryUs, about);
      return;
    }
    trim.remove(about);
    // Measure the age from the record's creation, because a node may include the time that other nodes held it. Half
    // the limit allows for clock drift.
    const ageUs = before === undefined ? trimAfterUs : ageOf(before);
    if (ageUs < trimAfterUs / 2)
      obligations.fail(`trimmed the record of ${about} after ${ageUs} us, but records are kept for ${trimAfterUs} us`);
  });
}

/**
 * Checks that a node batches flooded records into rounds. Batching saves little in a small cluster, so the comparison
 * of message costs would not detect its absence.
 */
function floodRules(node: NodeModel, { floodUs }: MemberLimits): void {
  const obligations = node.obligations("membership-gossip");
  const links = new Map<string, { roundUs: number; readonly isTooFast: (nowUs: number) => boolean }>();

  node.onSent("gm", (message, peer) => {
    const cause = node.handling?.layer === "gm" ? (node.handling.message as GmWire).type : "records";
    if (message.type !== "records" || cause !== "records") return;
    // A node may send its own record, or correct the peer's record, without waiting for a round.
    if (message.records.every((record) => record.node === node.self || record.node === peer)) return;
    const link = links.get(peer) ?? { roundUs: -1, isTooFast: rateLimit({ burst: 2, everyUs: floodUs }) };
    links.set(peer, link);
    if (link.roundUs !== node.nowUs && link.isTooFast(node.nowUs))
      obligations.fail(`flooded records to ${peer} far more often than once in ${floodUs} us`);
    link.roundUs = node.nowUs;
  });
}

function ownRecordRules(node: NodeModel, limits: MemberLimits): void {
  const obligations = node.obligations("membership-gossip");
  const update = obligations.deadlines(() => "make a record of its changed view");
  const refresh = obligations.deadlines(() => "refresh its record");
  const exceed = obligations.deadlines(() => "move above an epoch that it had lost");
  /**
   * The highest epoch in a received record about this node that the node does not remember making. Null if there is
   * none, or once the node has made a new record.
   */
  let epochToExceed: number | null = null;

  const reviewView = (): void => {
    const own = node.records.get(node.self);
    if (own === undefined || epochToExceed !== null || matches(own.activeView, node.active, true)) update.remove();
    else update.expect(limits.updateUs);
  };
  node.on("view", reviewView);

  node.onReceived("gm", (message) => {
    const record = message.type === "records" ? message.records.find((one) => one.node === node.self) : undefined;
    const own = node.records.get(node.self);
    if (record === undefined || own === undefined || compareVersions(record, own) < 0 || matches(record, own)) return;
    epochToExceed = Math.max(epochToExceed ?? 0, record.epoch);
    update.remove();
    refresh.remove();
    exceed.expectAfterDisk(0);
  });

  node.on("record", ({ about, after }) => {
    if (about !== node.self || after === undefined) return;
    if (epochToExceed !== null && after.epoch < epochToExceed)
      obligations.fail(
        `made a record in epoch ${after.epoch}, which peers with its lost epoch ${epochToExceed} refuse`,
      );
    epochToExceed = null;
    exceed.remove();
    reviewView();
    refresh.renew(limits.refreshUs);
  });
}
