/** The settings that all scenarios of the KV store have. */
import type { ScenarioContext } from "../../run/scenario.ts";
import type { SettingsOverride } from "../../run/settings.ts";
import { RAFT_SETTINGS } from "../raft/settings.ts";

const OWN_SETTINGS = {
  sessionTtlUs: {
    kind: "integer",
    min: 2_000_000,
    max: 60_000_000,
    isLogarithmic: true,
    about: "idle time, in log time, after which a session expires",
  },
  sessions: {
    kind: "choice",
    of: ["ample", "ample", "ample", "ample", "ample", "ample", "short-lived", "few"],
    about:
      "short-lived: sessions expire after a twelfth of sessionTtlUs; few: one fewer than clients, so that some are evicted",
  },
  transferEveryUs: {
    kind: "choice",
    of: [0, 0, 0, 0, 150_000, 600_000],
    about: "mean interval between leadership transfers; 0 disables them",
  },
  transferDraw: {
    kind: "integer",
    min: 1,
    max: 1_000_000,
    about: "seed for the times and targets of leadership transfers",
  },
  hasFollowerReads: { kind: "boolean", about: "followers serve linearizable reads too" },
} as const;

export const KV_SETTINGS: typeof RAFT_SETTINGS & typeof OWN_SETTINGS = { ...RAFT_SETTINGS, ...OWN_SETTINGS };

export type KvContext = ScenarioContext<typeof KV_SETTINGS>;

/** What a scenario of its own narrows. */
export type KvSettingsOverride = SettingsOverride<typeof KV_SETTINGS>;

/** For scenarios that promise that writes complete: no session expires, however long its client only reads. */
export const LASTING_SESSIONS = {
  sessions: { kind: "choice", of: ["ample"], about: "enough sessions that none is evicted" },
  sessionTtlUs: {
    kind: "choice",
    of: [60_000_000],
    about: "longer than a run, so that no session expires",
  },
} as const;
