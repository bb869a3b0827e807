/**
 * Formats a campaign as JUnit XML, following junit.xsd. Each scenario is a suite. It has a case for each failed run (a
 * failure) and each unknown run (an error), one case for all passing runs, and one skipped case each for runs not
 * executed and for known failures. Its output is the table of kinds of failure. A further suite has the reasons why the
 * campaign as a whole is unknown.
 *
 * A suite's counts are those of its cases, because CI servers add them up. The number of runs is a property of the
 * suite.
 */
import * as path from "node:path";
import type { FailureReport, ScenarioReport } from "../../campaign/summary/aggregate.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { printable } from "../../runtime/text/printable.ts";
import { remarkLines } from "./account.ts";
import { costLines, limitText } from "./costs.ts";
import { failureKinds, kindTable } from "./kinds.ts";
import { skippedLines } from "./not-run.ts";
import { counted } from "./style.ts";
import { gapRemarks } from "./untested.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

type Counts = { readonly tests: number; readonly failures: number; readonly errors: number; readonly skipped: number };

export function formatJunit(report: CampaignReport): string {
  const suites = report.scenarios.map((scenario) => ({ scenario, counts: countsOf(scenario) }));
  const others = [...report.scenarios.flatMap(accountSuite), vacuousSuite(report.vacuous ?? []), ...costSuite(report)];
  const sum = (pick: (counts: Counts) => number): number =>
    [...suites, ...others].reduce((all, { counts }) => all + pick(counts), 0);
  // The root element has no `skipped` attribute, because Jenkins's schema (junit.xsd) does not allow one.
  const all = `tests="${sum(({ tests }) => tests)}" failures="${sum(({ failures }) => failures)}" errors="${sum(({ errors }) => errors)}"`;
  return (
    '<?xml version="1.0" encoding="UTF-8"?>\n' +
    `<testsuites name="seedbed" ${all} time="${seconds(report.totals.wallMs)}">\n` +
    `${suites.map(({ scenario, counts }) => suite(scenario, counts, report)).join("")}${others.map(({ text }) => text).join("")}</testsuites>\n`
  );
}

/**
 * Returns the suite for a service's route report, with a case for each route. An untested route is skipped; if that
 * makes the verdict unknown, the suite "campaign" has the error.
 */
function accountSuite({ name, account }: ScenarioReport): { counts: Counts; text: string }[] {
  if (account === undefined) return [];
  const title = escapeAttribute(`${name} coverage`);
  const skipped = account.routes.filter(({ status }) => status !== "tested").length;
  const counts = { tests: account.routes.length, failures: 0, errors: 0, skipped };
  const cases = account.routes.map(({ route, status, reason }) => {
    const inner = status === "tested" ? "" : `<skipped message="${escapeAttribute(`${status}: ${reason}`)}"/>`;
    return `    <testcase classname="${title}" name="${escapeAttribute(route)}" time="0.000">${inner}</testcase>\n`;
  });
  const remarks = `    <system-out>${escapeText(remarkLines(account).join("\n"))}</system-out>\n`;
  const text = `  <testsuite name="${title}" ${attributes(counts)} time="0.000">\n${cases.join("")}${remarks}  </testsuite>\n`;
  return [{ counts, text }];
}

function costSuite(report: CampaignReport): { counts: Counts; text: string }[] {
  const message = limitText(report);
  if (message === null) return [];
  const counts = { tests: 1, failures: 1, errors: 0, skipped: 0 };
  const failure = `<failure message="${escapeAttribute(message)}">${escapeText(costLines(report).join("\n"))}</failure>`;
  const only = `    <testcase classname="costs" name="--cost-limit" time="0.000">${failure}</testcase>\n`;
  return [{ counts, text: `  <testsuite name="costs" ${attributes(counts)} time="0.000">\n${only}  </testsuite>\n` }];
}

function vacuousSuite(reasons: readonly string[]): { counts: Counts; text: string } {
  const counts = { tests: reasons.length, failures: 0, errors: reasons.length, skipped: 0 };
  const cases = reasons.map(
    (reason) =>
      `    <testcase classname="campaign" name="${escapeAttribute(reason)}" time="0.000"><error message="unknown">${escapeText(reason)}</error></testcase>\n`,
  );
  const text = `  <testsuite name="campaign" ${attributes(counts)} time="0.000">\n${cases.join("")}  </testsuite>\n`;
  return { counts, text: reasons.length === 0 ? "" : text };
}

function countsOf({ held, failures, unknownRuns, notRun, known = 0 }: ScenarioReport): Counts {
  const errors = unknownRuns.length;
  const skipped = Number(notRun > 0) + Number(known > 0);
  return { tests: failures.length + errors + skipped + (held > 0 ? 1 : 0), failures: failures.length, errors, skipped };
}

function attributes({ tests, failures, errors, skipped }: Counts): string {
  return `tests="${tests}" failures="${failures}" errors="${errors}" skipped="${skipped}"`;
}

function suite(scenario: ScenarioReport, counts: Counts, report: CampaignReport): string {
  const kinds = failureKinds({ ...report, scenarios: [scenario] });
  const { name, runs, corpusRuns, held, known = 0, unknownRuns, notRun, wallMs } = scenario;
  const cases = [
    ...scenario.failures.map((failure) => runCase(name, "failure", failure)),
    ...unknownRuns.map((found) => runCase(name, "error", found)),
  ];
  const plain = (title: string, inner: string, ms: number): string =>
    `    <testcase classname="${escapeAttribute(name)}" name="${escapeAttribute(title)}" time="${seconds(ms)}"${inner === "" ? "/>" : `>${inner}</testcase>`}\n`;
  const troubleMs = [...scenario.failures, ...unknownRuns].reduce((sum, found) => sum + found.wallMs, 0);
  if (held > 0) cases.push(plain(`${held} ${held === 1 ? "run" : "runs"} held`, "", Math.max(0, wallMs - troubleMs)));
  if (notRun > 0) {
    const message = escapeAttribute(`the campaign stopped early: ${report.stopped ?? "error"}`);
    cases.push(plain(`${notRun} ${notRun === 1 ? "run" : "runs"} not run`, `<skipped message="${message}"/>`, 0));
  }
  if (known > 0) {
    const message = escapeAttribute([...new Set(kinds.flatMap((kind) => kind.known ?? []))].join("; "));
    cases.push(plain(`${counted(known, "run")} with known failures`, `<skipped message="${message}"/>`, 0));
  }
  const output = [
    ...kindTable(kinds, ({ replay = "" }) => replay),
    ...skippedLines(report),
    ...(report.corpus?.moved ?? []),
    ...gapRemarks([scenario]),
  ].join("\n");
  if (output !== "") cases.push(`    <system-out>${escapeText(output)}</system-out>\n`);
  return (
    `  <testsuite name="${escapeAttribute(name)}" ${attributes(counts)} time="${seconds(wallMs)}">\n` +
    `    <properties><property name="runs" value="${runs}"/><property name="corpusRuns" value="${corpusRuns}"/></properties>\n` +
    `${cases.join("")}  </testsuite>\n`
  );
}

function runCase(scenario: string, tag: "failure" | "error", found: FailureReport): string {
  const type = found.kinds === undefined ? "" : ` type="${escapeAttribute(found.kinds.join("; "))}"`;
  return (
    `    <testcase classname="${escapeAttribute(scenario)}" name="${escapeAttribute(runLabel(found, String))}" time="${seconds(found.wallMs)}">\n` +
    `      <${tag} message="${escapeAttribute(found.property)}"${type}>${escapeText(withPath(found.reason, found.repro))}</${tag}>\n    </testcase>\n`
  );
}

/**
 * Appends the repro's path to the reason. The path is relative, because an absolute path on the CI server is useless in
 * downloaded results.
 */
function withPath(reason: string, repro: string | null): string {
  return repro === null ? reason : `${reason}\n${path.relative(process.cwd(), repro)}`;
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

/**
 * Escapes text for XML. It also removes control characters and replaces characters that XML 1.0 forbids, since CI
 * servers show this text in logs and pages.
 */
function escapeText(text: string): string {
  return printable(text)
    .replace(/[^\t\n\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu, "\uFFFD")
    .replace(/&/g, "&amp;")
    .replace(/</g, "&lt;")
    .replace(/>/g, "&gt;")
    .replace(/"/g, "&quot;");
}

/** Escapes an XML attribute value, including tabs and line feeds, which a parser would otherwise turn into spaces. */
function escapeAttribute(text: string): string {
  return escapeText(text).replace(/\t/g, "&#9;").replace(/\n/g, "&#10;");
}
