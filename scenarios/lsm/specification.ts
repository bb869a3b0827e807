/**
 * Maps a run to a behaviour of tla/specs/lsm/LsmDurability.tla: each step that tap.ts reports is the action of the same
 * name. No variable is observed (all are ghosts), so only the actions' guards and the invariants check the run.
 */
import type { Step, StepRecord } from "../../checkers/lsm/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Specification } from "../../run/scenario.ts";
import { actionEvents } from "../action-events.ts";
import type { LsmSpec } from "./settings.ts";

const ACTIONS = [
  "CreateLog",
  "AppendToLog",
  "SyncLog",
  "FailSync",
  "Acknowledge",
  "RemoveLog",
  "CreateTable",
  "SyncTable",
  "RemoveTable",
  "WriteDraft",
  "SyncDraft",
  "RenameDraft",
  "SyncDirectory",
  "Stop",
  "Recover",
];

export const LSM_SPECIFICATION: Specification<LsmSpec> = {
  folder: "lsm",
  module: "LsmDurability",
  config: () =>
    [
      "SPECIFICATION Spec",
      "CONSTANTS SequenceMax = 0 LogMax = 0 TableMax = 0",
      "INVARIANTS ManifestIsUsable AckedSurvives RecoversAPrefix",
    ].join("\n"),
  mapping: {
    events: actionEvents(ACTIONS),
    unobserved: "unchanged",
    ghosts: ["logs", "tables", "manifest", "earlier", "draft", "sequence", "acked", "isUp", "hasHole"],
    invariantsEvery: 8,
    predicateEvery: 16,
  },
  observe(control, { nodes }, tell) {
    const { disk } = control.host(nodes[0]!);
    const inFlight = new Set<Step>();
    let isDamaged = false;
    // The specification models failed syncs, but no other disk damage, so checking stops at the first other damage.
    const pass = (step: Step): void => {
      isDamaged ||= disk.lastingHarm.some(({ kind }) => kind !== "disk-failed-sync");
      if (!isDamaged) tell(step);
    };
    tell({ event: "start" });
    listenTo<{ readonly "lsm-step": StepRecord; readonly "storage-call": { readonly type: string } }>(
      control,
      {
        "lsm-step": (record) => {
          if (record.type === "started") return void inFlight.add(record.step);
          if (record.started !== null) inFlight.delete(record.started);
          if (record.step !== null) pass(record.step);
        },
        "storage-call": ({ type }) => {
          isDamaged ||= type === "replaced" || type === "tampered";
        },
        // At a crash, report the disk operations in flight as done. The Recover action allows each of them to be lost.
        "host.down": () => {
          for (const step of inFlight) pass(step);
          inFlight.clear();
        },
      },
      nodes,
    );
  },
};
