/** Turns the LSM tree's observations into sentences for the explanation of a failure. */
import type { Step, StepRecord } from "../../checkers/lsm/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import { storageSentences } from "../storage/sentences.ts";

export function lsmSentences(): Sentences {
  return {
    ...storageSentences(),
    "lsm-step": (record: StepRecord) =>
      record.type === "ended" && record.step !== null ? stepSentence(record.step) : null,
    "lsm-checkpoint": (directory: string) => `finishes a checkpoint in ${directory}`,
    "lsm.memtable-frozen": () => "freezes its memtable for a flush",
    "lsm.compaction-started": () => "starts a compaction",
  };
}

function stepSentence({ event, args = [] }: Step): Sentence | string | null {
  const [, verb, kind] = /^(Create|Sync|Remove)(Table|Log)$/.exec(event) ?? [];
  const file = `${kind?.toLowerCase() ?? "log"} ${args[0]}`;
  if (verb !== undefined) return { text: `${verb.toLowerCase()}s ${file}`, about: [file] };
  switch (event) {
    case "AppendToLog":
      return { text: `appends changes ${args[1]} to ${args[2]} to ${file}`, about: [file, `change ${args[2]}`] };
    case "FailSync":
      return { text: `fails to sync ${file}`, about: [file] };
    case "WriteDraft": {
      const tables = [...(args[2] as ReadonlySet<number>)];
      const text = `writes a manifest: changes up to ${args[0]} are in tables [${tables.join(", ")}], later ones from log ${args[1]} on`;
      return { text, about: ["manifest", ...tables.map((table) => `table ${table}`)] };
    }
    case "SyncDraft":
      return { text: "syncs the new manifest", about: ["manifest"] };
    case "RenameDraft":
      return { text: "renames the new manifest into place", about: ["manifest"] };
    case "SyncDirectory":
      return "syncs the directory";
    case "Recover": {
      const logs = [...(args[1] as ReadonlyMap<number, number>)].map(
        ([log, last]) => `log ${log} up to change ${last}`,
      );
      return `opens the store, and finds ${logs.join(", ") || "no log"}`;
    }
    default:
      return null;
  }
}
