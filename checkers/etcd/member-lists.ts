/**
 * Checks the successive member lists that the cluster's only operator receives. Each list shows committed state, so a
 * later list must not undo a change.
 */

/** A member as the member list reports it. `name` is empty until the member has started. */
export type ListedMember = { readonly ID: string; readonly name: string; readonly isLearner: boolean };

export class MemberLists {
  #last: readonly ListedMember[] = [];
  readonly #mayGo: Set<string> = new Set();
  /** The ids of removed members that had started. The id of a member that never started may be reused. */
  readonly #gone: Set<string> = new Set();

  /** Records that the member may disappear from the list. Call it before sending the removal request. */
  removing(id: string): void {
    this.#mayGo.add(id);
  }

  /** Compares the list with the earlier ones. Returns a description of the violation, or null. */
  check(members: readonly ListedMember[]): string | null {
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
