/**
 * The parts of a replica's messages that name options and functions of `seedbed/raft`. A library that is built on a
 * replica, and has other options, replaces them with steps that its own operator can take.
 */

export type Advice = {
  /** How to bring back a member that has been removed. */
  readonly afterRemoval: string;
  /** How to bring back a member that cannot trust its folder. */
  readonly untrustedFolder: string;
  /** How to prepare a running host whose folder is not one of this group's. */
  readonly wrongFolder: string;
  /** How to prepare a host that is to be added, but does not respond. */
  readonly silentHost: string;
  /** What to do about a waiting host that knows none of the members. */
  readonly wrongContacts: string;
  /** What to do about a member whose disk belongs to another group than its peers' disks. */
  readonly foreignGroup: string;
  /** The name of the function that takes a backup from a stopped member's folder. */
  readonly folderBackup: string;
  /** The options with which a group can change, as a noun phrase. */
  readonly changeOptions: string;
  /** The reason why a member without those options refuses a change. */
  readonly cannotChange: string;
};

const START_EMPTY = "Start it with an empty folder and the option join.";

export const REPLICA_ADVICE: Advice = {
  afterRemoval: "To add it again, start it with an empty folder and the option join.",
  untrustedFolder: "Start it with the option join, and call addMember or replaceMember on a member with canChange.",
  wrongFolder: `Move that folder away. ${START_EMPTY}`,
  silentHost: START_EMPTY,
  wrongContacts: "Start it with one of these in the option join.",
  foreignGroup:
    "Keep the folder if its data is needed: backUpFolder reads it. To join the other group, move the folder away, " +
    "start with the option join, and call addMember or replaceMember.",
  folderBackup: "backUpFolder",
  changeOptions: "canChange",
  cannotChange: "This member was started without the option canChange.",
};
