/** Each accepted record goes once to every neighbour that may lack it, within one round of flooding. */
import type { Member, Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { compareVersions, matches, shown } from "./values.ts";

type Flooded = {
  readonly record: Member;
  ttl: number;
  /** The peers that sent it or were sent it, and the neighbours that still wait for it. */
  readonly has: string[];
  owed: readonly string[];
};

export function floodRules(node: NodeModel, limits: Numbers<"ttl" | "floodUs" | "recordsPerMessageMax">): void {
  const rules = node.rules("membership-gossip");
  const flooded = new Map<string, Flooded>();
  const flood = rules.duties((about) => `pass the record of ${about} on to ${flooded.get(about)?.owed}`);
  const correct = rules.duties((peer) => `send ${peer} the newer record that it holds of it`);
  let addedUs = Number.NEGATIVE_INFINITY;
  let roundUs = Number.NEGATIVE_INFINITY;

  const release = (one: Flooded, peer: string): void => {
    if (!one.owed.includes(peer)) return;
    one.owed = one.owed.filter((other) => other !== peer);
    if (one.owed.length === 0) flood.settle(one.record.node);
  };

  node.onReceived("gm", (message, peer) => {
    if (message.type !== "records") return;
    message.records.forEach((record, i) => {
      if (record.node === node.self) return;
      const held = node.records.get(peer);
      if (record.node === peer && held !== undefined && compareVersions(record, held) < 0) correct.owe(0, peer);
      const one = flooded.get(record.node);
      if (one === undefined || compareVersions(record, one.record) !== 0) return;
      // A newer record whose time to live has run out leaves the older one waiting.
      if (compareVersions(record, node.records.get(record.node) ?? record) !== 0) return;
      one.has.push(peer);
      one.ttl = Math.max(one.ttl, message.ttls[i]! - 1); // as many as records
      release(one, peer);
    });
  });

  node.on("record", ({ about, after }) => {
    if (after === undefined) return;
    let ttl = limits.ttl;
    const has = node.step === null ? [] : [node.step.peer];
    if (about !== node.self) {
      const message = node.handling("gm");
      const ttls = message?.type === "records" ? message.ttls.filter((_, i) => matches(message.records[i], after)) : [];
      if (ttls[0] === undefined) rules.fail(`accepted the record ${shown(after)}, which it did not receive`);
      ttl = (ttls[0] ?? 0) - 1;
    }
    if (ttl <= 0) return;
    const owed = node.active.filter((peer) => !has.includes(peer));
    flooded.set(about, { record: after, ttl, has, owed });
    flood.settle(about);
    const isAtOnce = !node.hasSlack && node.hasFired(addedUs + limits.floodUs, limits.floodUs);
    if (owed.length > 0) flood.owe(isAtOnce ? 0 : limits.floodUs, about);
    addedUs = node.nowUs;
  });

  node.on("view", ({ dropped }) => {
    for (const peer of dropped) for (const one of flooded.values()) release(one, peer);
  });

  node.onSent("gm", (message, peer) => {
    if (message.type !== "records" || (node.handling("gm")?.type ?? "records") !== "records") return;
    const { records, ttls } = message;
    if (correct.settle(peer)) {
      rules.equal(message, { records: [node.records.get(peer)], ttls: [1] }, `corrected ${peer} wrongly`);
      return;
    }
    if (roundUs !== node.nowUs) rules.notBefore(roundUs, limits.floodUs, "flooded again");
    roundUs = node.nowUs;
    if (records.length === 0 || records.length > limits.recordsPerMessageMax)
      rules.fail(`sent ${records.length} records in one message`);
    records.forEach((record, i) => {
      const one = flooded.get(record.node);
      if (
        one === undefined ||
        compareVersions(record, one.record) !== 0 ||
        one.has.includes(peer) ||
        !node.active.includes(peer)
      ) {
        rules.fail(`flooded ${shown(record)} to ${peer} without need`);
        return;
      }
      rules.equal(ttls[i], one.ttl, "flooded a record with a wrong time to live");
      one.has.push(peer);
      release(one, peer);
    });
  });
}
