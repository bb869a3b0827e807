/**
 * Renders a campaign's HTML page: its verdict, its failures, a row for each scenario, and which faults had an effect in
 * which scenario.
 */
import type { JSX } from "preact";
import { counted, grouped } from "../../../../runtime/text/numbers.ts";
import type { CampaignPage, CampaignPageFinding, CampaignPageScenario } from "../page-data.ts";
import { AccountView } from "./account-view.tsx";
import { CostsView } from "./costs-view.tsx";
import { EpisodesView } from "./episodes-view.tsx";

export function CampaignView({ page }: { readonly page: CampaignPage }): JSX.Element {
  const { verdict, base, runs, wallMs, eventsPerSecond, findings, episodes, missed, scenarios } = page;
  return (
    <>
      <header>
        <h1>
          <span class={`verdict ${verdict}`}>{verdict}</span>{" "}
          {page.costLimit?.failure && `${page.costLimit.failure}, in `}
          {counted(runs, "run")}{" "}
          <small hidden={scenarios.length === 0}>
            {base === null ? "" : `base ${base}, `}
            {(wallMs / 1000).toFixed(0)} s{eventsPerSecond > 0 && `, ${grouped(eventsPerSecond)} events/s`}
          </small>
        </h1>
        {page.vacuous?.map((reason) => (
          <p key={reason}>{reason}</p>
        ))}
        {episodes.map((each) => (
          <EpisodesView key={each.scenario} episodes={each} />
        ))}
        {findings.map((finding) => (
          <Finding key={`${finding.scenario} ${finding.kind} ${finding.verdict} ${finding.reason}`} finding={finding} />
        ))}
        {page.accounts?.map((each) => (
          <AccountView key={each.scenario} account={each} />
        ))}
        {page.notes?.map((note) => (
          <p key={note}>{note}</p>
        ))}
        {missed.length > 0 && <p>Never reached, and so not tested: {missed.join(", ")}</p>}
      </header>
      {scenarios.length > 0 && <Scenarios page={page} />}
      {page.costs && <CostsView page={page} />}
      <Faults page={page} />
      <Marks page={page} />
    </>
  );
}

function Finding({ finding }: { readonly finding: CampaignPageFinding }): JSX.Element {
  const { scenario, property, kind = property, verdict, reason, runs, remarks = [], replay, seeds, smallest } = finding;
  return (
    <section class={`broken ${verdict}`}>
      <h2>
        {scenario}: {kind} <small>{[counted(runs, "run"), ...remarks].join(", ")}</small>
      </h2>
      <p>{reason.split("\n")[0]!.replace(`${property}: `, "")}</p>
      <p>
        {seeds.map(({ seed, page }) => (
          <span key={seed}>{page === null ? `run ${seed} ` : <a href={page}>run {seed}</a>} </span>
        ))}
        {runs > seeds.length && `and ${runs - seeds.length} more`}
      </p>
      {smallest === null && replay && (
        <p>
          <code>{replay}</code>
        </p>
      )}
      {smallest !== null && (
        <p>
          shrunk to {counted(smallest.faults, "fault")}, {counted(smallest.operations, "operation")}{" "}
          <code>{smallest.replay}</code>
        </p>
      )}
    </section>
  );
}

function Scenarios({ page }: { readonly page: CampaignPage }): JSX.Element {
  const hasKnown = page.scenarios.some(({ known }) => known !== undefined);
  const heads = [
    "runs",
    "held",
    "failed",
    ...(hasKnown ? ["known"] : []),
    "unknown",
    "operations",
    "events",
    "ms per run",
    "completed per run",
    "invoked during faults",
    "outcome unknown",
    "faults with an effect per run",
  ];
  return (
    <div class="wide">
      <table>
        <thead>
          <tr>
            <th>scenario</th>
            {heads.map((head) => (
              <th key={head} class="number">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {page.scenarios.map((row) => (
            <tr key={row.name} class={row.failed > 0 ? "failed" : row.unknown > 0 ? "unknown" : ""}>
              <td>{row.name}</td>
              {cellsOf(row, hasKnown).map((text, i) => (
                <td key={heads[i]} class="number">
                  {text}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Returns the cells of a scenario's row: totals over its runs, followed by medians per run and percentages. */
function cellsOf(row: CampaignPageScenario, hasKnown: boolean): string[] {
  const { runs, held, failed, known = 0, unknown, operations, events, wallMsMedian, floors } = row;
  const { completedMedian, invokedInFaultWindowPerCent, infoPerCent, effectiveFaultsMedian } = floors;
  return [
    ...[
      runs,
      held,
      failed,
      ...(hasKnown ? [known] : []),
      unknown,
      operations,
      events,
      wallMsMedian,
      completedMedian,
    ].map(grouped),
    `${Math.round(invokedInFaultWindowPerCent)} %`,
    `${Math.round(infoPerCent)} %`,
    grouped(effectiveFaultsMedian),
  ];
}

/** Renders how many faults of each kind were injected in each scenario, shaded by the share that had an effect. */
function Faults({ page }: { readonly page: CampaignPage }): JSX.Element | null {
  const kinds = [...new Set(page.scenarios.flatMap(({ faults }) => Object.keys(faults)))].sort();
  if (kinds.length === 0) return page.episodes.length > 0 ? null : <p>No fault was injected.</p>;
  return (
    <Matrix
      title="Injected faults (darker: a larger share had an effect)"
      page={page}
      rows={kinds}
      cellOf={({ name, faults }, kind) => {
        const { injected = 0, effective = 0 } = faults[kind] ?? {};
        const title = `${kind} in ${name}: ${injected} injected, ${effective} had an effect`;
        return { count: injected, share: injected === 0 ? 0 : effective / injected, title };
      }}
    />
  );
}

/**
 * Renders how often each scenario reached each mark (a named place in the code). A mark that was never reached is
 * untested there.
 */
function Marks({ page }: { readonly page: CampaignPage }): JSX.Element | null {
  const marks = [...new Set(page.scenarios.flatMap((scenario) => Object.keys(scenario.marks)))].sort();
  if (marks.length === 0) return null;
  return (
    <details>
      <summary>Marks: how often each marked code path was reached ({marks.length} in all)</summary>
      <Matrix
        title="Marks"
        page={page}
        rows={marks}
        cellOf={({ name, runs, marks: reached }, mark) => {
          const count = reached[mark] ?? 0;
          const share = Math.min(1, count / Math.max(runs, 1));
          return { count, share, title: `${mark} in ${name}: ${count} times in ${runs} runs` };
        }}
      />
    </details>
  );
}

type Cell = { readonly count: number; readonly share: number; readonly title: string };

/** Renders a table of shaded counts, with a column for each scenario. */
function Matrix(props: {
  readonly title: string;
  readonly page: CampaignPage;
  readonly rows: readonly string[];
  readonly cellOf: (scenario: CampaignPageScenario, row: string) => Cell;
}): JSX.Element {
  const { title: caption, page, rows, cellOf } = props;
  return (
    <div class="wide">
      <h2>{caption}</h2>
      <table class="matrix">
        <thead>
          <tr>
            <th />
            {page.scenarios.map(({ name }) => (
              <th key={name}>
                <span>{name}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row}>
              <td>{row}</td>
              {page.scenarios.map((scenario) => {
                const { count, share, title } = cellOf(scenario, row);
                return (
                  <td key={scenario.name} title={title} style={{ "--share": `${Math.round(share * 70)}%` }}>
                    {count === 0 ? "" : grouped(count)}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
