import { CAMPAIGN_FILES } from "../campaign/store/store-files.ts";
import type { ReportFiles } from "../campaign/store/store-report.ts";
import { formatJunit } from "./report/junit.ts";

/** The additional report files that every campaign and merge writes next to report.json, each with its formatter. */
export const REPORT_FILES: ReportFiles = { [CAMPAIGN_FILES.junit]: formatJunit };
