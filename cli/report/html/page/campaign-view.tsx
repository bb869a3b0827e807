/**
 * Renders a campaign's HTML page: its verdict and failures, what was checked, under which faults, and what was left
 * out.
 */
import type { JSX } from "preact";
import { counted, grouped } from "../../../../runtime/text/numbers.ts";
import type { CampaignPage, CampaignPageFinding, CampaignPageScenario } from "../page-data.ts";
import { AccountView } from "./account-view.tsx";
import { Command } from "./command.tsx";
import { CostsView } from "./costs-view.tsx";
import { EpisodesView } from "./episodes-view.tsx";

export function CampaignView({ page }: { readonly page: CampaignPage }): JSX.Element {
  const { verdict, base, runs, wallMs, eventsPerSecond, findings, episodes, scenarios } = page;
  const failed = scenarios.reduce((sum, each) => sum + each.failed, 0);
  return (
    <>
      <header>
        <h1>
          <span class={`verdict ${verdict}`}>{verdict}</span>{" "}
          {page.costLimit?.failure && `${page.costLimit.failure}, in `}
          {failed > 0 && !page.costLimit?.failure && `${grouped(failed)} of `}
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
      </header>
      {scenarios.length > 0 && (
        <div class="questions">
          <nav>
            <a href="#checked">What was checked</a>
            <a href="#faults">Under which faults</a>
            <a href="#left-out">What was left out</a>
          </nav>
          <Checked page={page} />
          <Faults page={page} />
          <LeftOut page={page} />
        </div>
      )}
      {page.costs && <CostsView page={page} />}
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
      {smallest !== null && (
        <p>
          {smallest.page === null ? "The shrunk run" : <a href={smallest.page}>Open the shrunk run</a>} (
          {counted(smallest.faults, "fault")}, {counted(smallest.operations, "operation")}){" "}
          <Command text={smallest.replay} />
        </p>
      )}
      <p class="hint">
        {smallest !== null && "Before shrinking, with other values and faults: "}
        {seeds.map(({ seed, page }) => (
          <span key={seed}>{page === null ? `run ${seed} ` : <a href={page}>run {seed}</a>} </span>
        ))}
        {runs > seeds.length && `and ${runs - seeds.length} more`}
      </p>
      {smallest === null && replay && (
        <p>
          <Command text={replay} />
        </p>
      )}
    </section>
  );
}

function Checked({ page }: { readonly page: CampaignPage }): JSX.Element {
  return (
    <section id="checked">
      <h2>What was checked</h2>
      <Scenarios page={page} />
      <p class="hint">
        After each property is the number of runs in which it had something to check, without those of the corpus.
      </p>
      {page.scenarios.map(({ name, description, checks: { properties, specification } }) => (
        <div key={name} class="scenario">
          <p>
            <b>{name}</b> {description}
          </p>
          <p class="properties">
            {properties.map(([property, runs]) => (
              <span key={property}>
                {property} <small>{grouped(runs)}</small>
              </span>
            ))}
            {properties.length === 0 && "The report lists no property."}
          </p>
          {specification !== null && <p>{specification}</p>}
        </div>
      ))}
      <p>{page.determinism}</p>
    </section>
  );
}

function LeftOut({ page: { leftOut, vacuous = [] } }: { readonly page: CampaignPage }): JSX.Element {
  return (
    <section id="left-out">
      <h2>What was left out</h2>
      {leftOut.length === 0 && <p>The campaign recorded no {vacuous.length === 0 ? "gap" : "further gap"}.</p>}
      <ul>
        {leftOut.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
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
    "successful operations",
    "failed operations",
    "operations with unknown outcome",
    "events",
    "median ms per run",
    "median completed per run",
    "invoked during faults",
    "faults with an effect",
    "median faults with an effect per run",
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
  const { completedMedian, invokedInFaultWindowPerCent, effectiveFaultsMedian } = floors;
  return [
    ...[
      runs,
      held,
      failed,
      ...(hasKnown ? [known] : []),
      unknown,
      operations.ok,
      operations.fail,
      operations.info,
      events,
      wallMsMedian,
      completedMedian,
    ].map(grouped),
    `${Math.round(invokedInFaultWindowPerCent)} %`,
    grouped(Object.values(row.faults).reduce((sum, { effective }) => sum + effective, 0)),
    grouped(effectiveFaultsMedian),
  ];
}

/** Renders how many faults of each kind were injected in each scenario, and how many of them had an effect. */
function Faults({ page }: { readonly page: CampaignPage }): JSX.Element {
  const named = page.scenarios.flatMap(({ faults, allowedKinds = [] }) => [...Object.keys(faults), ...allowedKinds]);
  const cellOf = ({ faults, allowedKinds }: CampaignPageScenario, kind: string): Cell => {
    const { injected = 0, effective = 0 } = faults[kind] ?? {};
    if (injected > 0) return { text: `${grouped(effective)} / ${grouped(injected)}`, share: effective / injected };
    return { text: allowedKinds?.includes(kind) === false ? "–" : "never", share: 0 };
  };
  return (
    <section id="faults">
      <h2>Under which faults</h2>
      {named.length === 0 ? (
        <p>No fault was injected.</p>
      ) : (
        <>
          <p class="hint">
            Each cell has the faults that had an effect / those injected, and its bar shows that share. "never": none
            was injected. "–": the scenario does not allow this kind.
          </p>
          <Matrix page={page} rows={[...new Set(named)].sort()} cellOf={cellOf} />
        </>
      )}
    </section>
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
        page={page}
        rows={marks}
        cellOf={({ marks: reached }, mark) => ({ text: grouped(reached[mark] ?? 0), share: 0 })}
      />
    </details>
  );
}

type Cell = { readonly text: string; readonly share: number };

/** Renders a table of counts with a column for each scenario. */
function Matrix(props: {
  readonly page: CampaignPage;
  readonly rows: readonly string[];
  readonly cellOf: (scenario: CampaignPageScenario, row: string) => Cell;
}): JSX.Element {
  const { page, rows, cellOf } = props;
  return (
    <div class="wide">
      <table class="matrix">
        <thead>
          <tr>
            <th />
            {page.scenarios.map(({ name }) => (
              <th key={name}>{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row}>
              <td>{row}</td>
              {page.scenarios.map((scenario) => {
                const { text, share } = cellOf(scenario, row);
                return (
                  <td key={scenario.name} style={{ "--share": `${Math.round(share * 100)}%` }}>
                    {text}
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
