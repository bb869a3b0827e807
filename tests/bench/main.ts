/**
 * `npm run bench [-- part …]`: what is fast and how fast, on this machine. Figures, never verdicts. README.md lists the
 * flags, and the benchmarks that take their own arguments.
 */
import { parseArgs } from "node:util";
import { UsageError } from "../../runtime/command/errors.ts";
import { benchBalancer } from "./balancer.ts";
import { builtPackage } from "./built.ts";
import { benchCampaign } from "./campaign.ts";
import { benchCheckFiles } from "./check-files.ts";
import { benchCheckers } from "./checkers.ts";
import { benchCrashBugs, benchCrashStates } from "./crashes.ts";
import { benchCrdt } from "./crdt.ts";
import { benchDocumentSync } from "./crdt/document-sync.ts";
import { benchDocuments } from "./crdt/documents.ts";
import { benchDocumentGrowth, benchLargeDocuments } from "./crdt/growth.ts";
import { benchCrdtScale } from "./crdt/scale.ts";
import { benchEngines } from "./engines.ts";
import { benchExplanations } from "./explanations.ts";
import { benchFirstFailures } from "./first-failures.ts";
import { benchGateway } from "./gateway.ts";
import { benchGo } from "./go.ts";
import { benchGuestCampaigns } from "./guest-campaigns.ts";
import { benchGuests } from "./guests.ts";
import { benchMaelstrom } from "./maelstrom.ts";
import { headlines, machineName } from "./measure.ts";
import { benchMembership } from "./membership.ts";
import { benchMerge } from "./merge.ts";
import { benchMapRepair } from "./membership/map.ts";
import { benchDependencies } from "./dependencies.ts";
import { benchMysql } from "./mysql.ts";
import { benchOrganizer } from "./organizer.ts";
import { writeTable } from "./page.ts";
import { benchProtocols } from "./protocols.ts";
import { benchRaftLarge } from "./raft/large.ts";
import { benchKvGrowth } from "./raft/growth.ts";
import { benchKvPuts } from "./raft/puts.ts";
import { benchRaftSnapshots } from "./raft/snapshots.ts";
import { benchRaftWrites } from "./raft/writes.ts";
import { benchRanges } from "./ranges.ts";
import { benchReports, REPORT_FLAGS } from "./reports.ts";
import { benchScheduler } from "./scheduler.ts";
import { benchSearch } from "./search.ts";
import { benchServe } from "./serve.ts";
import { benchShortTests } from "./short-tests.ts";
import { benchShrinking } from "./shrinking.ts";
import { benchSql } from "./sql.ts";
import { benchSqlBulk } from "./sql-bulk.ts";
import { benchSqlSize } from "./sql-size.ts";
import { benchStrategies } from "./strategies.ts";
import { benchTla } from "./tla.ts";
import { benchTransactions } from "./transactions.ts";
import { benchTry } from "./try.ts";
import { benchWorld } from "./world.ts";

/** These take their own arguments, so each runs alone, and only when it is named first. */
const STUDIES = new Map([
  ["search", benchSearch],
  ["short-tests", benchShortTests],
  ["protocols", benchProtocols],
  ["first-failures", benchFirstFailures],
  ["guest-campaigns", benchGuestCampaigns],
  ["strategies", benchStrategies],
  ["shrinking", benchShrinking],
  ["explanations", benchExplanations],
]);

const args = process.argv.slice(2);
const study = STUDIES.get(args[0] ?? "");
const { values, positionals: wanted } = parseArgs({
  args: study === undefined ? args : [],
  options: { against: { type: "string" }, write: { type: "boolean" }, ...REPORT_FLAGS },
  allowPositionals: true,
});

const PARTS: readonly (readonly [string, () => Promise<void>])[] = [
  ["scheduler", benchScheduler],
  ["world", benchWorld],
  ["campaign", () => benchCampaign(values.against)],
  ["membership", benchMembership],
  ["membership-map", benchMapRepair],
  ["balancer", benchBalancer],
  ["raft-writes", () => benchRaftWrites(values.against)],
  ["kv-puts", () => benchKvPuts(builtPackage(), values.against)],
  ["kv-growth", () => benchKvGrowth(builtPackage(), values.against)],
  ["raft-snapshots", () => benchRaftSnapshots(builtPackage())],
  ["raft-large", () => benchRaftLarge(builtPackage())],
  ["checkers", benchAllCheckers],
  ["check-files", () => benchCheckFiles()],
  ["merge", () => benchMerge()],
  ["tla", benchTla],
  ["crdt-documents", benchDocuments],
  ["crdt-sync", benchDocumentSync],
  ["crdt-growth", benchDocumentGrowth],
  ["crdt-large", benchLargeDocuments],
  ["crdt", benchCrdt],
  ["crdt-scale", benchCrdtScale],
  ["engines", benchEngines],
  ["crash-states", benchCrashStates],
  ["crash-bugs", benchCrashBugs],
  ["guests", benchGuests],
  ["maelstrom", benchMaelstrom],
  ["go", () => benchGo(values.against)],
  ["try", benchTry],
  ["dependencies", benchDependencies],
  ["serve", benchServe],
  ["ranges", benchRanges],
  ["gateway", benchGateway],
  ["mysql", benchMysql],
  ["organizer", benchOrganizer],
  ["sql", benchSql],
  ["sql-bulk", () => benchSqlBulk(values.against)],
  ["sql-size", benchSqlSize],
  ["reports", benchAllReports],
];
const COMPARING: readonly string[] = ["campaign", "go", "kv-growth", "kv-puts", "raft-writes", "sql-bulk"];

const unknown = wanted.filter((name) => !PARTS.some(([part]) => part === name));
const reportFlag = Object.keys(REPORT_FLAGS).find((flag) => flag in values);
if (study !== undefined) {
  await study(args.slice(1)).catch(reportUsageError);
} else if (unknown.length > 0) {
  const names = `${PARTS.map(([name]) => name).join(", ")}; ${[...STUDIES.keys()].join(", ")} each run alone`;
  process.stderr.write(`bench: no part ${unknown.join(", ")} (parts are ${names})\n`);
  process.exitCode = 64;
} else if (values.against !== undefined && !wanted.some((name) => COMPARING.includes(name))) {
  process.stderr.write(`bench: --against needs one of the parts ${COMPARING.join(", ")}\n`);
  process.exitCode = 64;
} else if (reportFlag !== undefined && !wanted.includes("reports")) {
  process.stderr.write(`bench: --${reportFlag} needs the part reports\n`);
  process.exitCode = 64;
} else {
  process.stdout.write(`${machineName()}\n`);
  for (const [name, part] of PARTS) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    process.stdout.write(`${name}\n`);
    await part().catch(reportUsageError);
    const figures = headlines.splice(0);
    if (values.write) writeTable(name, figures);
  }
}

function reportUsageError(error: unknown): void {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`bench: ${error.message}\n`);
  process.exitCode = 64;
}

async function benchAllReports(): Promise<void> {
  if (!(await benchReports(values))) process.exitCode = 1;
}

/** Linearizability first: the transactions leave a large heap behind. */
async function benchAllCheckers(): Promise<void> {
  await benchCheckers();
  await benchTransactions();
}
