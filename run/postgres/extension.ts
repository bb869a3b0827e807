/**
 * Records which Postgres engine a run used by default. If a transaction had to wait because PGlite runs only one at a
 * time, the run is unknown instead of passed, since races between transactions were not tested.
 */
import {
  bestPostgres,
  POSTGRES_ENGINE,
  type PostgresChoice,
  type PostgresEngine,
} from "../../runtime/engine/default-postgres.ts";
import { POSTGRES, TRANSACTION_WAITS } from "../../runtime/engine/undecided.ts";
import { unknownVerdict } from "../checks.ts";
import { inputHashOf } from "../costs/costs.ts";
import { hasRetired } from "../definition/retired-settings.ts";
import type { Extension } from "../extension.ts";
import type { RunInput } from "../result.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";
import { settingsSpec } from "../settings.ts";

const WAITED =
  "a transaction had to wait for another one, because PGlite runs only one at a time, so their races cannot show\n" +
  "Leave out the engine, so that the installed Postgres or Seedbed's SQL engine serves the test.";

/**
 * Returns the Postgres engine that a run's input asks for. An input that an earlier release has stored names no engine,
 * and gets PGlite.
 */
export function postgresChoiceOf(scenario: Scenario, { settings = {} }: RunInput): PostgresChoice {
  const older = hasRetired(settings, settingsSpec(scenario)) ? "pglite" : undefined;
  return { wanted: (settings[POSTGRES_ENGINE] as PostgresEngine | undefined) ?? older, isUsed: false };
}

function usedIn({ postgres: { wanted, isUsed } }: Run): PostgresEngine | null {
  return isUsed ? (wanted ?? bestPostgres()) : null;
}

export function postgres(): Extension {
  let hasWaited = false;
  return {
    setUp({ control }) {
      control.world.onObservation(TRANSACTION_WAITS, () => {
        hasWaited = true;
      });
    },
    findings: () => (hasWaited ? { untested: [unknownVerdict(POSTGRES, 0, WAITED)] } : {}),
    remarks(run) {
      const subject = usedIn(run);
      return subject === null ? [] : [{ kind: "postgres-engine", subject, remedy: "name the engine in the test" }];
    },
    outcome(run, take) {
      const [outcome, engine] = [take(), usedIn(run)];
      if (engine === null) return outcome;
      const { result } = outcome;
      const settings = { ...result.input.settings, [POSTGRES_ENGINE]: engine };
      const inputHash = inputHashOf({ ...run.drawn, settings });
      return { ...outcome, inputHash, result: { ...result, input: { ...result.input, settings } } };
    },
  };
}
