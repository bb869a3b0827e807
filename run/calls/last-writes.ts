/**
 * After the final reads, each participant calls each kind of write that has succeeded in the run, and must get a
 * response. That finds a deadlock which spares the other functions. These calls are not in the history.
 */
import { behavioursOf } from "../../sim/behaviours.ts";
import { simulatedClients } from "../clients/client-stage.ts";
import type { Run } from "../run.ts";
import type { Eventually } from "../scenario.ts";
import type { Boot } from "./call-log.ts";

export const WRITES_ANSWER = "writes-answer";

/** The progress of one participant. */
type Turn = { readonly done: Set<string>; attempts: number; dueUs: number; awaited: string | null };

export function writesAnswer(run: Run): Eventually {
  const { calls, control, context, limits, options, workload } = run;
  const startUs = control.nowUs;
  const turns = new Map<Boot, Turn>();
  let count = 0;
  const isOwed = (boot: Boot, f: string): boolean => {
    const { isStrict, mayWait } = boot.rules;
    const { disk } = control.host(boot.host);
    // Without an edition, a function may wait if it does so without faults (usual-waits.ts).
    const waitsAnyway = !isStrict && (calls.isCalm || options.usualWaits?.includes(f) === true);
    if (!calls.succeeded.has(f) || mayWait.includes(f) || waitsAnyway || disk.hasLastingHarm) return false;
    return turns.get(boot)?.done.has(f) !== true && (boot.answeredUs.get(f) ?? 0) <= startUs;
  };
  const owedBy = (boot: Boot): string[] => [...boot.writes.keys()].filter((f) => isOwed(boot, f));
  const unanswered = (): string[] => [...new Set(calls.boots.flatMap(owedBy))];

  // One call may hang on a connection that a fault has broken, so a write is repeated, with growing pauses.
  const advance = (boot: Boot, owed: readonly string[]): void => {
    const turn = turns.get(boot) ?? { done: new Set(), attempts: 0, dueUs: 0, awaited: null };
    turns.set(boot, turn);
    const isWaiting = turn.awaited !== null && owed.includes(turn.awaited);
    if (isWaiting && control.nowUs < turn.dueUs) return;
    if (isWaiting) turn.attempts++;
    const f = owed[turn.attempts % owed.length]!;
    const sinceUs = control.nowUs;
    turn.awaited = f;
    turn.dueUs = sinceUs + boot.rules.timeoutUs * (1 + turn.attempts);
    simulatedClients(control).schedule(boot.host, 1, async () => {
      await boot.writes.get(f)!(++count);
      // The operation may have had nothing to call the function with.
      if (boot.timedOutUs <= sinceUs && ![...boot.open].some((call) => call.startUs > sinceUs)) turn.done.add(f);
    });
  };
  return {
    name: WRITES_ANSWER,
    withinUs: limits.livenessUsMax,
    applies: () => behavioursOf(context.settings).repeatsWrites && unanswered().length > 0,
    pending: () => {
      if (!workload.isIdle) return "the operations of the workload have not ended.";
      // A late read could see these writes, of which the checks know nothing.
      workload.late.isClosed = true;
      const owing = calls.boots.map((boot) => ({ boot, owed: owedBy(boot) })).filter(({ owed }) => owed.length > 0);
      for (const { boot, owed } of owing) advance(boot, owed);
      if (owing[0] === undefined) return null;
      return `${owing[0].owed[0]}() succeeded earlier, but after the final reads it gives ${owing[0].boot.host} no response.`;
    },
    mismatch: () => {
      const names = unanswered();
      if (calls.unanswered.length === 0) calls.unanswered = names;
      const about = calls.boots.filter((boot) => owedBy(boot).length > 0).map(({ host }) => host);
      return { about: about.slice(0, 1), kinds: names.map((f) => `${f}() no longer responds`) };
    },
  };
}
