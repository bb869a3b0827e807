/** Writes the report of a finished campaign to its store. */
import type { CampaignReport } from "../summary/campaign-report.ts";
import type { Store } from "./store.ts";
import { CAMPAIGN_FILES } from "./store-files.ts";

/** Functions that render a campaign's report in additional formats, keyed by the name of the file to write. */
export type ReportFiles = { readonly [name: string]: (report: CampaignReport) => string };

/**
 * Writes the report in all formats. report.json is written last, because its presence marks the campaign as finished.
 * Throws StoreError.
 */
export function storeReport(store: Store, report: CampaignReport, others: ReportFiles = {}): void {
  for (const [name, format] of Object.entries(others)) store.writeFile(name, format(report));
  store.writeFile(CAMPAIGN_FILES.report, `${JSON.stringify(report, null, 2)}\n`);
}
