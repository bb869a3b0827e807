/**
 * Adds to a failure what the power losses before it have undone, and the sync that would have kept it. Without that, a
 * check can only report that some data is missing.
 */
import { quoted } from "../../runtime/command/errors.ts";
import type { LostChange } from "../../sim/disk/lost-changes.ts";
import type { Extension } from "../extension.ts";
import type { Run } from "../run.ts";
import { milliseconds } from "../stuck/stuck.ts";
import { NOTE } from "../verdict/denials.ts";
import { provenAtUs } from "../verdict/violation-time.ts";

const NAMED_MAX = 2;

/**
 * The words for each kind of change, in the order of preference among those of one power loss. A lost rename explains
 * more than the lost creation of the temporary file that it moved.
 */
const CHANGES: { readonly [verb in LostChange["verb"]]: string } = {
  mkdir: "the creation of the folder",
  rename: "the rename of",
  write: "a write to",
  unlink: "the removal of",
  create: "the creation of",
  rmdir: "the removal of the folder",
};

type Lost = LostChange & { readonly host: string };

export function lostChanges(): Extension {
  return {
    outcome(run, take) {
      const outcome = take();
      const { result } = outcome;
      const deciding = result.properties.find(({ verdict }) => verdict === "invalid");
      const notes = deciding === undefined ? [] : likeliest(run, provenAtUs(outcome)).map(noteOf);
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

/**
 * Returns the lost changes that most likely explain a violation at `untilUs`, one for each missing sync. A lost folder
 * takes all its files with it, so it comes first. The latest losses follow.
 */
function likeliest({ control, context, testedNodes }: Run, untilUs: number): Lost[] {
  const verbs = Object.keys(CHANGES);
  const all = [...testedNodes, ...context.clients]
    .flatMap((host) => control.host(host).disk.lostChanges.map((change): Lost => ({ ...change, host })))
    .filter(({ timeUs }) => timeUs <= untilUs)
    .reverse()
    .sort(
      (x, y) =>
        Number(y.verb === "mkdir") - Number(x.verb === "mkdir") ||
        y.timeUs - x.timeUs ||
        verbs.indexOf(x.verb) - verbs.indexOf(y.verb),
    );
  const bySync = new Map<string, Lost>();
  for (const lost of all) if (!bySync.has(lost.unsynced.join())) bySync.set(lost.unsynced.join(), lost);
  return [...bySync.values()].slice(0, NAMED_MAX);
}

function noteOf({ host, timeUs, verb, path, to, unsynced }: Lost): string {
  const change = `${CHANGES[verb]} ${quoted(path)}${to === undefined ? "" : ` to ${quoted(to)}`}`;
  const synced = verb === "write" ? "that file" : `the folder ${unsynced.map(quoted).join(" and of ")}`;
  // Correct programs also leave changes unsynced, so the note must not claim that this one is the cause.
  const advice = `If the program relies on that change, it needs a sync of ${synced}.`;
  return `${NOTE}the power loss of ${host} at ${milliseconds(timeUs)} undid ${change}. ${advice}`;
}
