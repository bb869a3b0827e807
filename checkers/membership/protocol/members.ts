/**
 * Global membership: a node accepts exactly the newer records that reach it, floods them, trims only stale ones, and
 * keeps its own record current.
 */
import type { Member, Numbers, Version } from "./boundary.ts";
import { pacing } from "./duties.ts";
import { floodRules } from "./flood.ts";
import type { NodeModel } from "./node.ts";
import { type Summaries, type SyncLimits, syncRules } from "./sync.ts";
import { compareVersions, matches, shown } from "./values.ts";

export type MemberLimits = SyncLimits &
  Numbers<"refreshUs" | "trimAfterUs" | "trimEveryUs" | "updateBurst" | "updateUs" | "floodUs">;

export function memberRules(node: NodeModel, limits: MemberLimits, summaries: Summaries): void {
  const rules = node.rules("membership-gossip");
  const obligations = node.obligations("membership-gossip");
  const trim = rules.duties((about) => `trim the stale record of ${about}`);
  const heardUs = new Map<string, number>();
  const trimmed = new Map<string, { readonly version: Version; readonly atUs: number }>();

  /** Undefined while the node may or may not remember that it trimmed this version. */
  const isNews = (version: Version): boolean | undefined => {
    const held = node.records.get(version.node);
    if (held !== undefined) return compareVersions(version, held) > 0;
    const gone = trimmed.get(version.node);
    if (gone === undefined || compareVersions(version, gone.version) > 0) return true;
    if (node.hasFired(gone.atUs + limits.trimAfterUs, limits.trimEveryUs)) return true;
    return node.mayHaveFired(gone.atUs + limits.trimAfterUs) ? undefined : false;
  };

  node.onReceived("gm", (message, peer) => {
    if (message.type !== "records") return undefined;
    const news = message.records.filter((record) => record.node !== node.self && isNews(record) === true);
    return () => {
      const ignored = news.find((record) => !matches(record, node.records.get(record.node) ?? null));
      if (ignored === undefined) return;
      // How long a node remembers a trimmed version is a matter of design.
      const gone = trimmed.get(ignored.node)?.version;
      const isNewer = gone === undefined || compareVersions(ignored, gone) > 0;
      (isNewer ? obligations : rules).fail(`ignored the newer record ${shown(ignored)} from ${peer}`);
    };
  });

  node.on("record", ({ about, before, after }) => {
    if (after === undefined) {
      if (before === undefined || about === node.self) rules.fail(`trimmed the record of ${about}, which it must not`);
      else trimmed.set(about, { version: before, atUs: node.nowUs });
      rules.notBefore(heardUs.get(about) ?? 0, limits.trimAfterUs, `trimmed the record of ${about}`);
      trim.settle(about);
    } else if (about !== node.self) {
      heardUs.set(about, node.nowUs);
      trimmed.delete(about);
      trim.renew(limits.trimAfterUs + limits.trimEveryUs, about);
    }
  });

  ownRecordRules(node, limits);
  floodRules(node, limits);
  syncRules(node, limits, { summaries, isNews });
}

function ownRecordRules(node: NodeModel, limits: MemberLimits): void {
  const rules = node.rules("membership-gossip");
  const obligations = node.obligations("membership-gossip");
  const update = rules.duties(() => "announce its changed view");
  const refresh = rules.duties(() => "refresh its record");
  const exceed = rules.duties(() => "move above an epoch that it had lost");
  const delayUs = pacing(limits.updateBurst, limits.updateUs);
  /** The highest epoch of a record of this node that it did not make; null if it knows none. */
  let lostTo: number | null = null;
  let refreshedUs = 0;
  const own = (): Member | undefined => node.records.get(node.self);

  node.on("view", ({ added, dropped }) => {
    if (own() === undefined || added.length + dropped.length === 0) return;
    const withinUs = delayUs(node.nowUs);
    if (lostTo !== null || matches(own()?.activeView, node.active)) update.settle();
    else update.owe(withinUs);
  });

  node.onReceived("gm", (message) => {
    const record = message.type === "records" ? message.records.find((one) => one.node === node.self) : undefined;
    const mine = own();
    if (record === undefined || mine === undefined || compareVersions(record, mine) < 0 || matches(record, mine))
      return;
    lostTo = Math.max(lostTo ?? 0, record.epoch);
    update.settle();
    refresh.settle();
    exceed.oweAfterDisk();
  });

  node.on("record", ({ about, before, after }) => {
    if (about !== node.self || after === undefined) return;
    const isNewEpoch = before === undefined || lostTo !== null;
    const version = isNewEpoch ? { clock: 1 } : { epoch: before.epoch, clock: before.clock + 1 };
    rules.equal(after, { ...version, activeView: node.active }, "made a wrong record of itself");
    if (lostTo !== null && after.epoch < lostTo && node.hasAddedObligations)
      obligations.fail(`made a record in epoch ${after.epoch}, which peers with its lost epoch ${lostTo} refuse`);
    else if (lostTo !== null && after.epoch <= lostTo)
      rules.fail(`made a record in epoch ${after.epoch}, though epoch ${lostTo} is taken`);
    if (before === undefined) refreshedUs = node.nowUs;
    else if (!isNewEpoch && matches(before.activeView, after.activeView)) {
      rules.pace(refreshedUs, Math.floor((limits.refreshUs * 9) / 10), "repeated its record");
      refreshedUs = node.nowUs;
    }
    lostTo = null;
    exceed.settle();
    update.settle();
    refresh.renew(limits.refreshUs);
  });
}
