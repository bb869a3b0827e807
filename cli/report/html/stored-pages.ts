/**
 * Writes the HTML pages of a stored campaign: one for the campaign, and one for each failure with a stored trace. The
 * pages are written next to their source files and use relative links, so that the folder can be moved or archived as a
 * whole.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { writeWhole } from "../../../campaign/store/store.ts";
import { StoredCampaign, type StoredReport } from "../../../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../../../campaign/store/stored-failure.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { kindGroups } from "../../../campaign/failures/numbered-failures.ts";
import { type ClientNames, clientsOf } from "../client-names.ts";
import { leadingWith } from "../leading-kind.ts";
import { campaignPage } from "./campaign-data.ts";
import type { CampaignPageFinding } from "./page-data.ts";
import { type PageSource, runPage } from "./run-data.ts";
import { formatPage } from "./write-page.ts";

/** Returns the command that runs a repro again. */
type ReplayOf = (repro: string) => string;

/**
 * A marker at the end of a run's page that was built from stored files. Only such pages are overwritten here, because
 * the page that `report <repro>` writes to the same path also has the explanation and the comparison.
 */
const FROM_STORE = "<!-- made from the stored trace -->\n";

/** Writes the HTML pages of a stored campaign, and returns the path of its main page. Throws UsageError. */
export async function writePages(folder: string, report: StoredReport, replayOf: ReplayOf): Promise<string> {
  const stored = new StoredCampaign(folder);
  const runs = report.scenarios.flatMap(({ failures, unknowns }) => [...failures, ...unknowns]);
  const links = new Map<string | null, string>();
  const clients = new Map<string | null, ClientNames>();
  const kinds = new Map(kindGroups(report).map(([{ repro, kind }]) => [repro, kind]));
  for (const { repro } of runs) {
    if (repro === null) continue;
    const failure = stored.failureOf(repro);
    if (failure.has("trace") && !hasOwnPage(failure)) {
      const source = leadingWith(sourceOf(failure), kinds.get(repro));
      const page = await formatPage(runPage(source, { replay: replayOf(repro) }));
      writePage(failure.path("page"), page + FROM_STORE);
    }
    if (kinds.has(repro) && failure.has("trace")) clients.set(repro, clientsOf(failure.trace()));
    if (failure.has("page")) links.set(repro, linkTo(failure.path("page"), folder));
  }
  const page = campaignPage(report, {
    pageOf: (repro) => links.get(repro) ?? null,
    replayOf,
    clientsOf: (repro) => clients.get(repro),
    smallestOf: (repro) => (repro === null ? null : smallestOf(stored.failureOf(repro), repro, replayOf)),
  });
  writePage(stored.path("page"), await formatPage({ page }));
  return stored.path("page");
}

function hasOwnPage(failure: StoredFailure): boolean {
  const file = failure.path("page");
  const isFile = fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true;
  return isFile && !fs.readFileSync(file).includes(FROM_STORE.trim());
}

function writePage(file: string, text: string): void {
  try {
    writeWhole(file, text);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw code === undefined ? error : new UsageError(`${file} cannot be written: ${code}.`);
  }
}

function linkTo(file: string, folder: string): string {
  return path.relative(folder, file).split(path.sep).map(encodeURIComponent).join("/");
}

/** Returns a summary of the failure's shrunk run, or null if it was not shrunk. */
function smallestOf(failure: StoredFailure, repro: string, replayOf: ReplayOf): CampaignPageFinding["smallest"] {
  const { after, reason } = failure.shrunk()?.shrunk ?? {};
  if (after === undefined) return null;
  const { faults, messages = 0, operations } = after;
  const replay = replayOf(new StoredFailure(path.dirname(repro)).path("shrunk"));
  return { faults: faults + messages, operations, replay, ...(reason && { reason, clients: after.clients }) };
}

function sourceOf(failure: StoredFailure): PageSource {
  const trace = failure.trace();
  const { properties, verdicts } = failure.verdict();
  const { scenario, digest, input, verdict } = failure.repro();
  const last = trace.at(-1);
  const result = {
    scenario,
    seed: input.seed,
    verdict,
    digest,
    events: last?.event ?? 0,
    virtualUs: last?.timeUs ?? 0,
    properties,
    input,
  };
  return { result, history: failure.history(), trace, verdicts };
}
