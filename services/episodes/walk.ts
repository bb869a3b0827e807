/**
 * The client of `seedbed flows`. It sends each flow once without faults, as episodes do first, and reports what each
 * step did.
 */
import { stripVTControlCharacters } from "node:util";
import { type Change, changeOf } from "../../checkers/states/change.ts";
import type { Row } from "../../checkers/states/state.ts";
import type { Client } from "../../run/scenario.ts";
import { StoreError } from "../../servers/store.ts";
import { isSetup, isWriteStep, namesOf, pathOf, REFERENCE, type Step } from "../flows/flow.ts";
import type { ReceivedResponse, HttpRequest } from "../flows/http.ts";
import { type Harness, type Sent, type Snapshots, stateOf } from "./harness.ts";
import { type Profile, profilesOf } from "./profile.ts";
import type { Rules } from "./runner.ts";

export type StepReport = {
  readonly name: string | null;
  /** The step's request or SQL statement, as written in the file of flows. */
  readonly step: string;
  /** The routes that the step is meant to test. */
  readonly routes: readonly string[];
  /** Why the step does not test its routes, or null if it does. */
  readonly gap: string | null;
  readonly request: HttpRequest | { readonly sql: string; readonly params: readonly unknown[] } | null;
  readonly response: ReceivedResponse | null;
  /** Why the step failed, or null if it worked. */
  readonly error: string | null;
  /** The rows that the step changed, for each collection. An updated row appears as both removed and added. */
  readonly changes: readonly { name: string; key: readonly string[]; added: readonly Row[]; removed: readonly Row[] }[];
  readonly warnings: readonly string[];
  /** What the programs printed during the step, and the errors that their servers returned. */
  readonly log: readonly string[];
};

/**
 * Returns the client that runs flows. An operation's key names the flow, and its result is a JSON list of `StepReport`.
 * `takeLog` returns the output lines since its last call.
 */
export function walker(harness: Harness, { flows, ignore }: Rules, takeLog: () => string[]): Client {
  let initial: Snapshots | undefined;
  let idle: Change;
  const walk = async (name: unknown): Promise<StepReport[]> => {
    if (initial === undefined) {
      await harness.open();
      const early = await harness.read();
      await harness.observe();
      initial = await harness.readInitial();
      idle = changeOf(stateOf(early), stateOf(initial));
    } else await harness.restore(initial, true, "to replay");
    const ignored = [...ignore, ...idle.changed.map(({ collection }) => collection.name)];
    const reports: StepReport[] = [];
    takeLog();
    await profilesOf(harness, flows.find((flow) => flow.name === name)!, initial, (step, sent, profile) => {
      const errors = profile.messages.flatMap(({ to, reply }) => (reply?.startsWith("ERROR") ? `${to}: ${reply}` : []));
      const log = [...harness.crashes.splice(0), ...errors, ...takeLog()].map(stripVTControlCharacters);
      reports.push({ ...reportOf(step, sent, profile, ignored), log });
    });
    return reports;
  };
  return {
    invoke: async ({ key }) => {
      try {
        return { type: "ok", result: JSON.stringify(await walk(key)) };
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        return { type: "fail", error: [error.message, ...new Set(takeLog())].join("\n") };
      }
    },
  };
}

function reportOf(step: Step, sent: Sent, profile: Profile, ignored: readonly string[]): Omit<StepReport, "log"> {
  const { request } = sent;
  const response = sent.response!;
  const error = errorOf(step, sent, profile);
  const changes = profile.change.changed.map(({ collection: { name, key = [] }, ...rows }) => ({ name, key, ...rows }));
  const isEffective = !isWriteStep(step) || changes.some(({ name }) => !ignored.includes(name));
  const strays = JSON.stringify(step)
    .replace(REFERENCE, "")
    .match(/\{\{[^{}"]+\}\}/g);
  const warnings = (strays ?? []).map(
    (text) => `${text} is sent as written. A reference looks like {{step.body.field}}.`,
  );
  if (request !== null && step.route === undefined && pathOf(step).startsWith("{{"))
    warnings.push(`its path is a reference. Add the "route" that ${request.method} ${request.path} should count for.`);
  return {
    name: step.name ?? null,
    step: step.sql ?? step.request,
    routes: (step.status ?? 200) < 400 ? namesOf(step) : [],
    gap: error !== null ? "its step fails" : isEffective ? null : "it changed no data that Seedbed compares",
    request: request && isSetup(step) ? { sql: step.sql!, params: JSON.parse(request.body ?? "[]") } : request,
    response: response.status === null || (isSetup(step) && !profile.works) ? null : response,
    error,
    changes,
    warnings,
  };
}

function errorOf(step: Step, sent: Sent, { works, crashesOrLeaks }: Profile): string | null {
  const response = sent.response!;
  if (crashesOrLeaks) return "it ends the program, or leaves a transaction open";
  if (response.status === null) return response.error;
  if (works) return null;
  if (isSetup(step)) return response.text;
  return response.hasOnlyErrors
    ? (response.refusal ?? "the response has only errors")
    : `expected a status ${step.status === undefined ? "below 400" : `of ${step.status}`}`;
}
