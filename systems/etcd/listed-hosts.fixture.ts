/** A `Roster` for a fixed list of hosts. Tests use it with a `LocalGroup`, whose store has no member records. */
import { membersOf } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";
import type { Roster } from "./cluster.ts";
import { EtcdError } from "./errors.ts";
import type { Group } from "./handler.ts";
import { findMember } from "./members.ts";

type ListedHost = {
  readonly id: NodeId;
  readonly host: string;
  readonly raftPort: number;
  readonly clientPort: number;
};

const peerUrlOf = ({ host, raftPort }: ListedHost): string => `http://${host}:${raftPort}`;

/** Returns the roster for a fixed list of hosts, in which a member's id determines its host. */
export function listedHosts(group: Group, hosts: readonly ListedHost[]): Roster {
  const hostOf = (id: NodeId): ListedHost | undefined => hosts[(id - 1) % hosts.length];
  const hostAt = (peerURLs: readonly string[]): ListedHost => {
    const host = hosts.find((each) => peerURLs.length === 1 && peerUrlOf(each) === peerURLs[0]);
    if (host === undefined) throw new EtcdError("bad-urls");
    return host;
  };
  const memberOn = (name: string): NodeId | undefined =>
    membersOf(group.configuration()).find((id) => hostOf(id)?.host === name);
  return {
    check: hostAt,
    ownerOf: (peerURLs) => memberOn(hostAt(peerURLs).host),
    wantedBy: ({ name }) => memberOn(name),
    // The id of a member that never started can be reused, because that member has not voted or acknowledged entries.
    *newRecord(peerURLs) {
      for (let generation = 2; ; generation++) {
        const ID = String(hostAt(peerURLs).id + hosts.length * (generation - 1));
        if (((yield* findMember(ID))?.boot ?? 0) === 0) return { ID };
      }
    },
    move: async (id, peerURLs) => {
      if (hostAt(peerURLs) !== hostOf(id)) throw new EtcdError("bad-urls");
    },
    *describe(id) {
      const host = hostOf(id)!; // no member has the id 0
      const hasStarted = (yield* findMember(String(id)))?.boot !== 0;
      const published = hasStarted ? { name: host.host, clientURLs: [`http://${host.host}:${host.clientPort}`] } : {};
      return { peerURLs: [peerUrlOf(host)], ...published };
    },
  };
}
