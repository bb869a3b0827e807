/**
 * Adds to a failure what the power losses before it have undone, and the sync that would have kept it. Without that, a
 * check can only report that some data is missing.
 */
import { describeLost, type LostChange, likeliestOf } from "../../sim/disk/lost-changes.ts";
import type { Tap } from "../../sim/world-options.ts";
import type { Extension } from "../extension.ts";
import type { Run } from "../run.ts";
import { milliseconds } from "../stuck/stuck.ts";
import { NOTE } from "../verdict/denials.ts";
import { provenAtUs } from "../verdict/violation-time.ts";

/** The start of each note on a lost change. */
export const LOST_CHANGE_NOTE: string = `${NOTE}the power loss of`;

type Lost = LostChange & { readonly host: string };

export function lostChanges(): Extension {
  // A journal syncs all that it confirms, so no program relies on a lost change of its files, or could add a sync.
  const journals = new Set<string>();
  const isOwn = ({ host, path }: Lost): boolean => !journals.has(`${host} /${path.split("/")[1]}`);
  const tap: Tap = (what, host, step) => what === "journal" && journals.add(`${host} ${Object(step).folder}`);
  return {
    setUp: ({ control }) => void control.world.listen({ tap }),
    outcome(run, take) {
      const outcome = take();
      const { result } = outcome;
      const deciding = result.properties.find(({ verdict }) => verdict === "invalid");
      const notes =
        deciding === undefined ? [] : likeliestOf(lostIn(run, provenAtUs(outcome)).filter(isOwn)).map(noteOf);
      if (notes.length === 0) return outcome;
      // Put these notes before the others, because the terminal has room for only a few.
      const lines = deciding!.reason.split("\n");
      const at = lines.findIndex((line, i) => i > 0 && line.startsWith(NOTE));
      const reason = lines.toSpliced(at < 0 ? lines.length : at, 0, ...notes).join("\n");
      const properties = result.properties.map((each) => (each === deciding ? { ...each, reason } : each));
      return { ...outcome, result: { ...result, properties } };
    },
  };
}

function lostIn({ control, context, testedNodes }: Run, untilUs: number): Lost[] {
  return [...testedNodes, ...context.clients]
    .flatMap((host) => control.host(host).disk.lostChanges.map((change): Lost => ({ ...change, host })))
    .filter(({ timeUs }) => timeUs <= untilUs);
}

function noteOf(lost: Lost): string {
  const { change, unsynced } = describeLost(lost);
  // Correct programs also leave changes unsynced, so the note must not claim that this one is the cause.
  const advice = `If the program relies on that change, it needs a sync of ${unsynced}.`;
  return `${LOST_CHANGE_NOTE} ${lost.host} at ${milliseconds(lost.timeUs)} undid ${change}. ${advice}`;
}
