/** Checks at each commit that a session holds exactly the locks that its application has taken and not released. */
import { type RuleCheck, quoted } from "./transaction-state.ts";
import type { Lock } from "./lock-exclusion.ts";
import type { LockRecords, ModeRecord } from "./record.ts";

const RULE = "release-has-cause";
const MODES: readonly ModeRecord[] = ["key-share", "share", "no-key-update", "update"];

export function checkWanted(
  check: RuleCheck,
  wanted: LockRecords["txn.wanted"],
  { id, held, lost }: { readonly id: string; readonly held: readonly Lock[]; readonly lost: ReadonlySet<string> },
): void {
  for (const { key, mode, isOfSession } of wanted) {
    const covers = (lock: Lock): boolean =>
      lock.key === key && (lock.txn === "") === isOfSession && MODES.indexOf(lock.mode) >= MODES.indexOf(mode);
    check(held.some(covers) || (isOfSession && lost.has(`${id} ${key}`)), RULE, () => {
      return `${id} has no ${mode} lock on ${quoted(key)} at its commit, but the application has not given it up.`;
    });
  }
  const spare = held.find((lock) => !wanted.some(({ key, mode }) => lock.key === key && lock.mode === mode));
  check(spare === undefined, "unwanted-lock-is-released", () => {
    return `${id} keeps its ${spare!.mode} lock on ${quoted(spare!.key)}, which the application has given up.`;
  });
}
