/** Shows a server's Raft state to a test's invariants, and its decisions to `agree`. Production ignores both. */
import type { Host } from "../../sim/host.ts";
import { type GroupId, textOfGroup } from "../raft/group-id.ts";
import type { AppliedCommand } from "../raft/replica/command-format.ts";
import type { Member } from "../raft/replica/member.ts";
import type { Write } from "./command.ts";
import type { Store } from "./store.ts";

/** The state that a `kvServer` exposes to invariants. A server that has never joined its group exposes none. */
export type KvServerState = {
  /** The server's member id. */
  readonly id: number;
  /** The number of the server's boot. */
  readonly boot: number;
  /** True if the server believes that it leads `term`. */
  readonly isLeader: boolean;
  /** The server's current term, which may not be durable yet. */
  readonly term: number;
  /** The index of the last entry that the server knows to be committed. */
  readonly commit: number;
  /** The index of the last entry that a snapshot has replaced, or 0. */
  readonly base: number;
  /** The term of each entry, beginning with that at `base`. */
  readonly log: readonly number[];
  /** What survives a crash: a term, the id that got the vote in that term or 0, and the log up to an index. */
  readonly durable: { readonly term: number; readonly vote: number; readonly index: number };
};

export class Exposure {
  readonly #host: Host;
  #member: Member<Store, Write> | null = null;
  /** The start of the keys of `agree`. It names the group, because a restored store numbers its entries again. */
  #prefix: { readonly group: GroupId | null; readonly text: string } = { group: null, text: "" };

  constructor(host: Host) {
    this.#host = host;
  }

  follow(member: Member<Store, Write>): void {
    this.#member = member;
    let state: KvServerState | undefined;
    this.#host.observe("state", () => {
      // A member that has left its group keeps its last state. One that throws counts as still starting.
      state = stateOf(member, this.#host.boot.incarnation) ?? state;
      if (state === undefined) throw new Error("The server has not joined its group.");
      return state;
    });
  }

  /** Requires that every server applies the same command at this index, with the same result. */
  onApplied({ index, submission, outcome, isRepeated }: AppliedCommand<Store, Write>): void {
    const group = this.#member?.affiliation.group ?? null;
    if (group === null) return;
    if (group !== this.#prefix.group) this.#prefix = { group, text: `store ${textOfGroup(group)}, entry ` };
    const { client, sequence } = submission;
    const result = "result" in outcome ? outcome.result : null;
    this.#host.agree?.(this.#prefix.text + index, { client, sequence, isRepeated, result });
  }
}

function stateOf({ node }: Member<Store, Write>, boot: number): KvServerState | undefined {
  if (node === null) return undefined;
  const { term, commit, base, log, durable } = node.inspect();
  return { id: node.id, boot, isLeader: node.isLeader, term, commit, base, log, durable };
}
