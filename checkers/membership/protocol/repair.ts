/**
 * Multicast repair: a node announces what arrived, asks the announcers for what it lacks, and serves what it keeps.
 * It gives up on a packet only after the time for which packets are kept.
 */
import type { Numbers, PacketName } from "./boundary.ts";
import type { NodeModel, Rules } from "./node.ts";
import { idOf } from "./values.ts";

export type RepairLimits = Numbers<
  "announceUs" | "announceTimes" | "graftUs" | "keepUs" | "keepCountMax" | "missingMax"
>;

/** The longest wait between two requests, in multiples of `graftUs`. */
const BACKOFF_MAX = 8;

/** Returns the function to call when a packet arrives for the first time. */
export function repairRules(
  node: NodeModel,
  limits: RepairLimits,
  lacks: (name: PacketName) => boolean,
): (id: string) => void {
  const rules = node.rules("membership-repair");
  const offer = offerRules(node, limits, rules);
  const found = graftRules(node, limits, rules, lacks);
  return (id) => {
    offer(id);
    found(id);
  };
}

function offerRules(node: NodeModel, limits: RepairLimits, rules: Rules): (id: string) => void {
  const announce = rules.duties((id) => `announce ${id}`);
  const tell = rules.duties((peer) => `announce its packets to ${peer}`);
  /** The latest arrivals. `wasAlone`: a round of announcements may have had nobody to go to. */
  const kept = new Map<string, { readonly atUs: number; rounds: number; wasAlone: boolean }>();
  let arrivalUs = 0;
  /** The packets and the peers that the present round has named and reached. Its names may take several messages. */
  let round = { ids: new Set<string>(), peers: new Set<string>() };
  let roundUs = Number.NEGATIVE_INFINITY;

  // A peer has what it has sent itself, so that may be left out.
  const mayLack = (peer: string, id: string): boolean => !node.hasSlack || !id.startsWith(`${peer}#`);
  const isAloneWith = (id: string): boolean => !node.active.some((peer) => mayLack(peer, id));
  const lackedBy = (peer: string): string[] => [...kept.keys()].filter((id) => mayLack(peer, id));
  const mustKeep = (id: string): boolean =>
    node.nowUs - (kept.get(id)?.atUs ?? Number.NEGATIVE_INFINITY) <= limits.keepUs;
  const checkOffered = (offered: readonly string[], wanted: Iterable<string>, peer: string): void => {
    for (const id of wanted) if (mustKeep(id) && !offered.includes(id)) rules.fail(`withheld ${id} from ${peer}`);
    for (const id of offered) {
      const untilUs = (kept.get(id)?.atUs ?? Number.NEGATIVE_INFINITY) + limits.keepUs;
      if (arrivalUs > untilUs || node.hasFired(untilUs, limits.keepUs)) rules.fail(`kept ${id} beyond its limits`);
    }
  };

  node.on("view", ({ added }) => {
    if (node.openedUs.multicast === undefined) return;
    for (const peer of added) if (lackedBy(peer).some(mustKeep)) tell.owe(0, peer);
    for (const [id, packet] of node.active.length > 1 ? [] : kept) {
      if (!isAloneWith(id)) continue;
      announce.settle(id);
      packet.wasAlone = true;
    }
  });

  node.onReceived("multicast", (message, peer) => {
    if (message.type !== "graft") return undefined;
    return (step) => {
      const served = message.names.filter((name) =>
        step.sent.some((sent) => "packet" in sent.message && idOf(sent.message.packet) === idOf(name)),
      );
      checkOffered(served.map(idOf), message.names.map(idOf), peer);
      const packetOf = ({ origin, boot, number }: PacketName): PacketName => ({ origin, boot, number });
      rules.replies(
        step,
        served.map((name) => ({ to: peer, message: { packet: packetOf(name), children: [] } })),
      );
    };
  });

  node.onSent("multicast", (message, peer) => {
    if (message.type !== "have") return;
    if (message.names.length === 0 || !node.active.includes(peer)) rules.fail(`sent ${peer} a needless announcement`);
    if (node.step !== null) {
      const pages = node.step.sent.flatMap((sent) => ("names" in sent.message ? sent.message.names : []));
      checkOffered(pages.map(idOf), lackedBy(peer), peer);
      if (node.step.peer !== peer) rules.fail(`sent ${peer} a needless announcement`);
    } else if (roundUs !== node.nowUs) {
      rules.notBefore(roundUs, limits.announceUs, "announced again");
      roundUs = node.nowUs;
      round = { ids: new Set(), peers: new Set() };
    }
    if (node.step === null) {
      round.peers.add(peer);
      for (const id of message.names.map(idOf).filter((each) => !round.ids.has(each))) {
        round.ids.add(id);
        for (const other of node.active) if (!round.peers.has(other) && mayLack(other, id)) tell.owe(0, other);
        const packet = kept.get(id);
        announce.settle(id);
        if (packet === undefined || ++packet.rounds > limits.announceTimes) rules.fail(`announced ${id} too often`);
        else if (packet.rounds < limits.announceTimes && !packet.wasAlone) announce.owe(limits.announceUs, id);
      }
    }
    tell.settle(peer);
  });

  return (id) => {
    arrivalUs = node.nowUs;
    const wasAlone = isAloneWith(id);
    kept.set(id, { atUs: arrivalUs, rounds: 0, wasAlone });
    if (!wasAlone) announce.owe(limits.announceUs, id);
    for (const oldest of kept.keys()) {
      if (kept.size <= limits.keepCountMax) break;
      kept.delete(oldest);
      announce.settle(oldest);
    }
  };
}

type Missing = {
  readonly announcers: string[];
  readonly firstUs: number;
  lastUs: number;
  /** False if the node may have had no room to note the first announcement. */
  readonly isNoted: boolean;
  asked: number;
  askedUs: number;
  lastAsked: readonly [string, string];
};

function graftRules(
  node: NodeModel,
  limits: RepairLimits,
  rules: Rules,
  lacks: (name: PacketName) => boolean,
): (id: string) => void {
  const { graftUs, keepUs } = limits;
  const graft = rules.duties((id) => `ask for the announced packet ${id}`);
  const missing = new Map<string, Missing>();
  const waitUs = ({ asked }: Missing): number => graftUs * Math.min(Math.max(asked, 1), BACKOFF_MAX);
  const oweNext = (id: string, one: Missing): void => {
    const withinUs = waitUs(one) + graftUs;
    if (one.isNoted && node.nowUs + withinUs < one.firstUs + keepUs) graft.owe(withinUs, id);
  };

  node.onReceived("multicast", (message, peer) => {
    if (message.type !== "have") return;
    const { nowUs } = node;
    for (const [id, { lastUs }] of missing)
      if (node.hasFired(lastUs + keepUs, (BACKOFF_MAX + 2) * graftUs)) missing.delete(id);
    for (const id of message.names.filter(lacks).map(idOf)) {
      let one = missing.get(id);
      if (one === undefined) {
        one = {
          announcers: [],
          firstUs: nowUs,
          lastUs: nowUs,
          isNoted: missing.size < limits.missingMax,
          asked: 0,
          askedUs: nowUs,
          lastAsked: ["", ""],
        };
        missing.set(id, one);
        oweNext(id, one);
      }
      one.lastUs = nowUs;
      if (!one.announcers.includes(peer)) one.announcers.push(peer);
    }
  });

  node.onSent("multicast", (message, peer) => {
    if (message.type !== "graft") return;
    for (const id of message.names.map(idOf)) {
      const one = missing.get(id);
      graft.settle(id);
      if (one === undefined || !one.announcers.includes(peer) || node.nowUs - one.lastUs > keepUs) {
        rules.fail(`asked ${peer} for ${id} without need`);
      } else if (one.isNoted && node.nowUs - one.firstUs <= keepUs) {
        rules.pace(one.askedUs, waitUs(one), `asked for ${id}`);
        // Any order will do that leaves a silent announcer for another.
        if (!node.hasSlack || one.lastAsked.every((other) => other === peer))
          rules.equal(peer, one.announcers[one.asked % one.announcers.length], `asked the wrong announcer for ${id}`);
        one.lastAsked = [one.lastAsked[1], peer];
        one.asked += 1;
        one.askedUs = node.nowUs;
        oweNext(id, one);
      }
    }
  });

  // The time to ask may have run out during the pause.
  node.on("resumed", () => graft.open.clear());

  return (id) => {
    missing.delete(id);
    graft.settle(id);
  };
}
