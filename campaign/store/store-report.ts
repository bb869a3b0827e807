/** Writes the report of a finished campaign to its store. */
import type { CampaignReport } from "../summary/campaign-report.ts";
import type { Store } from "./store.ts";
import { CAMPAIGN_FILES } from "./store-files.ts";

/** Other formats of the report, by file name. */
export type ReportFiles = { readonly [name: string]: (report: CampaignReport) => string };

/** report.json comes last: readers take it as the sign that the campaign has ended. Throws StoreError. */
export function storeReport(store: Store, report: CampaignReport, others: ReportFiles = {}): void {
  for (const [name, format] of Object.entries(others)) store.writeFile(name, format(report));
  store.writeFile(CAMPAIGN_FILES.report, `${JSON.stringify(report, null, 2)}\n`);
}
