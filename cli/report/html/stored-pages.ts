/**
 * Writes the HTML pages of a stored campaign: one for the campaign, one that explains each kind of failure, and one for
 * each failure with a stored trace. The pages are written next to their source files and use relative links, so that
 * the folder can be moved or archived as a whole.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { isFile } from "../../../runtime/files/find-file.ts";
import { writeWhole } from "../../../campaign/store/store.ts";
import { StoredCampaign, type StoredReport } from "../../../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../../../campaign/store/stored-failure.ts";
import { FAILURE_FILES } from "../../../campaign/store/store-files.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { kindGroups } from "../../../campaign/failures/numbered-failures.ts";
import { type ClientNames, clientsOf } from "../../../run/clients/client-names.ts";
import { leadingWith } from "../leading-kind.ts";
import { campaignPage } from "./campaign-data.ts";
import type { CampaignPageFinding, PageLinks } from "./page-data.ts";
import { type PageSource, runPage } from "./run-data.ts";
import { formatPage } from "./write-page.ts";

/** Returns the command that runs a repro again. */
type ReplayOf = (repro: string) => string;

/**
 * Replays the repro in `file`, and writes a page that explains the run and ends with `explainedMarker`. It may write no
 * page, for example because the run has changed.
 */
export type Explainer = (file: string) => Promise<void>;

/**
 * A marker at the end of a run's page that was built from stored files. Only such pages are overwritten here, because
 * the page that `report <repro>` writes to the same path also has the explanation and the comparison.
 */
const FROM_STORE = "<!-- made from the stored trace -->\n";

/**
 * Returns the marker that ends a page which explains the run with this digest. An existing page is reused only if it
 * has this marker, because a page that was written after a fix shows a different run.
 */
export function explainedMarker(digest: string | null): string {
  return `<!-- explains the run ${encodeURIComponent(`${digest}`)} -->\n`;
}

/** Returns the default path of the page of a repro. A failure's original and shrunk runs have different pages. */
export function pageFileOf(repro: string): string {
  const failure = new StoredFailure(path.dirname(repro));
  return failure.path(path.basename(repro) === FAILURE_FILES.shrunk ? "shrunkPage" : "page");
}

/**
 * Returns the links from a run's page to the related pages of its campaign. With `hasAllPages`, the campaign's pages are
 * being written, so they count as present.
 */
export function linksFrom(file: string, hasAllPages: boolean): PageLinks {
  const failure = new StoredFailure(path.dirname(path.resolve(file)));
  const campaign = new StoredCampaign(path.dirname(path.dirname(failure.folder)));
  if (!campaign.has("config")) return {};
  const link = (target: string): string => linkTo(target, failure.folder);
  const isShrunk = path.basename(file) === FAILURE_FILES.shrunkPage;
  const hasOriginal = failure.has("page") || (hasAllPages && failure.has("trace"));
  return {
    ...((hasAllPages || campaign.has("page")) && { campaign: link(campaign.path("page")) }),
    ...(isShrunk && hasOriginal && { original: link(failure.path("page")) }),
    ...(!isShrunk && hasShrunkPage(failure) && { shrunk: link(failure.path("shrunkPage")) }),
  };
}

/** Writes the HTML pages of a stored campaign, and returns the path of its main page. Throws UsageError. */
export async function writePages(
  folder: string,
  report: StoredReport,
  replayOf: ReplayOf,
  explain: Explainer = async () => {},
): Promise<string> {
  const stored = new StoredCampaign(folder);
  const runs = report.scenarios.flatMap(({ failures, unknowns }) => [...failures, ...unknowns]);
  const links = new Map<string | null, string>();
  const clients = new Map<string | null, ClientNames>();
  const kinds = new Map(kindGroups(report).map(([{ repro, kind }]) => [repro, kind]));
  for (const repro of kinds.keys()) {
    const failure = repro === null ? null : stored.failureOf(repro);
    // Skip a failure that was neither shrunk nor traced. It may have crashed its worker, and would crash this process.
    if (failure === null || !(failure.has("shrunk") || failure.has("trace"))) continue;
    const file = failure.path(failure.has("shrunk") ? "shrunk" : "repro");
    const { digest } = failure.shrunk() ?? failure.repro();
    if (digest !== null && !contains(pageFileOf(file), explainedMarker(digest))) await explain(file);
  }
  for (const { repro } of runs) {
    if (repro === null) continue;
    const failure = stored.failureOf(repro);
    const file = failure.path("page");
    if (failure.has("trace") && (!isFile(file) || contains(file, FROM_STORE))) {
      const source = leadingWith(sourceOf(failure), kinds.get(repro));
      const page = await formatPage(runPage(source, { replay: replayOf(repro), links: linksFrom(file, true) }));
      writePage(file, page + FROM_STORE);
    }
    if (kinds.has(repro) && failure.has("trace")) clients.set(repro, clientsOf(failure.trace()));
    if (failure.has("page")) links.set(repro, linkTo(file, folder));
  }
  const page = campaignPage(report, {
    pageOf: (repro) => links.get(repro) ?? null,
    replayOf,
    clientsOf: (repro) => clients.get(repro),
    smallestOf: (repro, property) => (repro === null ? null : smallestOf(stored, repro, property, replayOf)),
  });
  writePage(stored.path("page"), await formatPage({ page }));
  return stored.path("page");
}

function hasShrunkPage(failure: StoredFailure): boolean {
  const shrunk = failure.has("shrunkPage") ? failure.shrunk() : null;
  return shrunk !== null && contains(failure.path("shrunkPage"), explainedMarker(shrunk.digest));
}

function contains(file: string, marker: string): boolean {
  return isFile(file) && fs.readFileSync(file).includes(marker.trim());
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

/** Returns a summary of the failure's shrunk run, or null if it has none that violates `property`. */
function smallestOf(
  stored: StoredCampaign,
  repro: string,
  property: string,
  replayOf: ReplayOf,
): CampaignPageFinding["smallest"] {
  const failure = stored.failureOf(repro);
  const { after, reason, signatures = [] } = failure.shrunk()?.shrunk ?? {};
  if (after === undefined || !signatures.some((each) => each.property === property)) return null;
  const page = hasShrunkPage(failure) ? linkTo(failure.path("shrunkPage"), stored.folder) : null;
  const { faults, messages = 0, operations, closingCalls = 0 } = after;
  const replay = replayOf(new StoredFailure(path.dirname(repro)).path("shrunk"));
  return {
    faults: faults + messages,
    operations: operations + closingCalls,
    replay,
    page,
    ...(reason && { reason, clients: after.clients }),
  };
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
