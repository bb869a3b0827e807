/** The remedies in a server's messages. A server has neither the option `join` nor `canChange` of a replica. */
import type { Advice } from "../raft/replica/advice.ts";

const CHANGE_OPTIONS = "the Raft options hasPreVote and hasCheckQuorum, and without hasRepair";
const START_AGAIN =
  "Stop it, move its folder away, start it, and call replaceMember. If the group does not list it, call addMember " +
  "instead.";

/** `canChange` is true if the server's Raft options allow its group to change. */
export function adviceOf(canChange: boolean): Advice {
  return {
    afterRemoval: START_AGAIN,
    untrustedFolder: canChange
      ? "Call replaceMember."
      : `Restart every server with ${CHANGE_OPTIONS}, and call replaceMember.`,
    wrongFolder: START_AGAIN,
    silentHost: "Start its server.",
    wrongContacts: "Start it with the same option members as the other servers.",
    foreignGroup: `Keep the folder if its data is needed: backUpKvFolder reads it. The server can also join the other group. ${START_AGAIN}`,
    folderBackup: "backUpKvFolder",
    changeOptions: CHANGE_OPTIONS,
    cannotChange: `The members can change only with ${CHANGE_OPTIONS}.`,
  };
}
