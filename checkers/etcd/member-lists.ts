/**
 * The lists of members that the one operator of a group is answered, one after the other. Each shows what is committed,
 * so no later one takes a change back.
 */

/** `name` is empty until the member has started. */
export type ListedMember = { readonly ID: string; readonly name: string; readonly isLearner: boolean };

export class MemberLists {
  #last: readonly ListedMember[] = [];
  readonly #mayGo: Set<string> = new Set();
  /** The id of a member that never started may be given out again, so only the others are here. */
  readonly #gone: Set<string> = new Set();

  /** To be called before the request is sent. */
  removing(id: string): void {
    this.#mayGo.add(id);
  }

  /** What is wrong with the next list; null: nothing. */
  judge(members: readonly ListedMember[]): string | null {
    const last = this.#last;
    this.#last = members;
    for (const { ID, name, isLearner } of last) {
      const now = members.find((member) => member.ID === ID);
      if (now === undefined && !this.#mayGo.has(ID)) return `member ${ID} is missing, though no client removed it`;
      if (now === undefined && name !== "") this.#gone.add(ID);
      if (now?.isLearner === true && !isLearner) return `member ${ID} was a voter, but is a learner again`;
    }
    const back = members.find(({ ID }) => this.#gone.has(ID));
    return back === undefined ? null : `member ${back.ID} was removed, but is listed again`;
  }
}
