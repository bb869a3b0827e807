/** The members of an open cluster: each has a record in the store with its name and URLs, and no id is used twice. */
import { membersOf } from "../../raft/configuration.ts";
import type { NodeId } from "../../raft/message.ts";
import type { Roster } from "../cluster.ts";
import { EtcdError } from "../errors.ts";
import type { Group } from "../handler.ts";
import { findMember } from "../members.ts";
import { make, type Message } from "../messages.ts";
import { arePeerUrls } from "./urls.ts";

/** The highest member id. Raft stores ids in 16 bits. */
const ID_MAX = 0xffff;

export type RecordOf = (id: NodeId) => Message<"MemberRecord"> | null;

export function recordedMembers(group: Group, recordOf: RecordOf): Roster {
  const ownerOf: Roster["ownerOf"] = (peerURLs) =>
    membersOf(group.configuration()).find((id) => recordOf(id)?.peerURLs.some((url) => peerURLs.includes(url)));
  return {
    check: (peerURLs) => {
      if (!arePeerUrls(peerURLs)) throw new EtcdError("bad-urls");
    },
    ownerOf,
    wantedBy: ({ peerURLs }) => ownerOf(peerURLs),
    *newRecord(peerURLs) {
      for (let id = 1; id <= ID_MAX; id++) if ((yield* findMember(`${id}`)) === null) return { ID: `${id}`, peerURLs };
      throw new EtcdError("member-exists");
    },
    move: async (id, peerURLs) => {
      const { ID, isLearner, boot } = recordOf(id)!; // every member has a record
      const member = make("MemberRecord", { ID, isLearner, boot, peerURLs });
      await group.propose("member", make("Command", { member })).catch((error: unknown) => {
        // "member-exists" means that the member started in the meantime. Report a transient error, so that the request
        // is retried.
        const isOvertaken = error instanceof EtcdError && error.reason === "member-exists";
        throw isOvertaken ? new EtcdError("too-many-requests") : error;
      });
    },
    *describe(id) {
      const { name, peerURLs, clientURLs } = (yield* findMember(String(id)))!; // every member has a record
      return { name, peerURLs, clientURLs };
    },
  };
}
