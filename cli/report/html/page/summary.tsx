/**
 * Renders the top of a run's page: the verdict, the violated properties, the explanation, and where a similar passing
 * run diverges.
 */
import type { ComponentChildren, JSX } from "preact";
import { counted, grouped } from "../../../../runtime/text/numbers.ts";
import type { PageComparison, PageExplanation, PageProperty } from "../page-data.ts";
import { milliseconds, type RunModel } from "./model.ts";
import { recordOf } from "./selection.ts";

const REASON_LINES_MAX = 4;

type Props = { readonly model: RunModel; readonly onSelect: (i: number | null) => void };

/**
 * Renders the summary of a run. `children` is the table of a service's steps, which replaces the explanation's list of
 * steps.
 */
export function Summary({ model, onSelect, children }: Props & { readonly children: ComponentChildren }): JSX.Element {
  const { page } = model;
  const { explanation, comparison, window } = page;
  // For a failed run, show only the violated properties, since unknown ones add nothing.
  const worst = page.verdict === "failed" ? "invalid" : "unknown";
  const broken = page.properties.filter(({ verdict }) => verdict === worst);
  const hasTable = hasSteps(model);
  const lines = explanation?.lines ?? [];
  const steps = hasTable ? [] : lines.filter(({ step }) => step !== null);
  const remarks = lines.filter(({ step, isHeading }, i) => step === null && !(isHeading && lines[i + 1]?.step));
  const why = explanation !== null && (
    <section>
      <h2>Why it fails</h2>
      {remarks.map(({ text, isHeading }) => (isHeading ? <h3 key={text}>{text}</h3> : <p key={text}>{text}</p>))}
    </section>
  );
  const compared = comparison !== null && <Comparison model={model} comparison={comparison} onSelect={onSelect} />;
  return (
    <header>
      <h1>
        <span class={`verdict ${page.verdict}`}>{page.verdict}</span> {page.scenario} <small>run {page.seed}</small>
      </h1>
      <div class={hasTable ? "why service" : "why"}>
        <div>
          {broken.map((property) => (
            <Property key={property.name} model={model} property={property} onSelect={onSelect} />
          ))}
          {!hasTable && why}
          {steps.length === 0 && !hasTable && compared}
        </div>
        {hasTable && why}
        {steps.length > 0 && (
          <div>
            <section>
              <h2>Steps that led to it</h2>
              <div class="scrolled">
                <div>
                  {steps.map((line, i) => (
                    <Step key={`${i} ${line.text}`} model={model} line={line} number={i + 1} onSelect={onSelect} />
                  ))}
                </div>
              </div>
            </section>
            {compared}
          </div>
        )}
      </div>
      {hasTable && children}
      {hasTable && compared && <div class="why service">{compared}</div>}
      {window !== null && (
        <p>
          This page has {grouped(model.count)} of {grouped(window.records)} records, from {milliseconds(window.fromUs)}{" "}
          to {milliseconds(window.toUs)}. <code>report --around EVENT</code> writes a page for another part.
        </p>
      )}
      {page.isLive && (
        <p>
          This is a live run against real servers. It cannot be replayed exactly, and their messages are not recorded.
          Their logs are in <code>logs/</code>, next to this page.
        </p>
      )}
      <details>
        <summary>
          {[
            counted(page.events, "event"),
            `${(page.virtualUs / 1e6).toFixed(2)} ${page.isLive ? "s" : "virtual s"}`,
            counted(page.operations.length, "operation"),
            ...(page.faults.length === 0 && page.messageFaults ? [] : [counted(page.faults.length, "fault")]),
            ...(page.messageFaults ? [page.messageFaults] : []),
            ...(page.isLive ? [] : [`trace digest ${page.digest ?? "none"}`]),
          ].join(", ")}
        </summary>
        <p>
          <code>{page.replay}</code>
          {page.verdict === "failed" &&
            !page.isLive &&
            " Add --break-at with an event's number to stop there in a debugger."}
        </p>
        <p class="settings">
          {Object.entries(page.settings).map(([name, value]) => (
            <span key={name}>
              {name}=<b>{String(value)}</b>{" "}
            </span>
          ))}
        </p>
      </details>
    </header>
  );
}

function hasSteps({ page }: RunModel): boolean {
  return (page.service?.steps.length ?? 0) > 0;
}

function Property(props: Props & { readonly property: PageProperty }): JSX.Element {
  const { model, property, onSelect } = props;
  return (
    <section class="broken">
      <h2>{property.name}</h2>
      {property.reason
        .split("\n")
        .slice(0, REASON_LINES_MAX)
        .map((line) => (
          <p key={line}>{line}</p>
        ))}
      <Differences differences={property.differences ?? []} />
      {property.proof.length > 0 && !hasSteps(model) && (
        <ol>
          {property.proof.map((place) => {
            const { process, host, text, callUs, returnUs } = model.page.operations[place]!;
            return (
              <li key={place}>
                <button type="button" class="link" onClick={() => onSelect(recordOf(model, place))}>
                  {host < 0 ? `process ${process}` : `client ${model.page.hosts[host]}`} {text}
                </button>{" "}
                <small>
                  {milliseconds(callUs)} to {returnUs === null ? "the end" : milliseconds(returnUs)}
                </small>
              </li>
            );
          })}
        </ol>
      )}
    </section>
  );
}

function Differences({ differences }: Required<Pick<PageProperty, "differences">>): JSX.Element | null {
  if (differences.length === 0) return null;
  return (
    <table class="differences">
      {differences.map(({ about, field, actual, expected, sides }, i) => (
        <tbody key={i}>
          {(i === 0 || `${sides}` !== `${differences[i - 1]!.sides}`) && (
            <tr>
              <td />
              <th>{sides?.[0] ?? "actual"}</th>
              <th>{sides?.[1] ?? "expected"}</th>
            </tr>
          )}
          <tr>
            <td>{field === "" ? about : `${about}: ${field}`}</td>
            <td class="actual">{actual}</td>
            <td class="expected">{expected}</td>
          </tr>
        </tbody>
      ))}
    </table>
  );
}

function Comparison(props: Props & { readonly comparison: PageComparison }): JSX.Element {
  const { model, comparison, onSelect } = props;
  const { without, event, timeUs, here, there, answers } = comparison;
  const others = answers.filter(({ operation, there: text }) => text !== model.page.operations[operation]!.text);
  return (
    <section class="comparison">
      <h2>The run passes without {without}</h2>
      <p>
        Both runs are identical up to event{" "}
        <button type="button" class="link" onClick={() => onSelect(model.firstOf(event))}>
          #{event}
        </button>
        , {milliseconds(timeUs)}.
      </p>
      {others.length > 0 && (
        <table class="answers">
          <thead>
            <tr>
              <th>this run</th>
              <th>passing run</th>
            </tr>
          </thead>
          <tbody>
            {others.map(({ operation, there: text }) => (
              <tr key={operation}>
                <td>{model.page.operations[operation]!.text}</td>
                <td>{text === "" ? "not invoked" : text}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <details>
        <summary>What happens next in each run</summary>
        <h3>This run</h3>
        {here.map((line) => (
          <Line key={line} model={model} text={line} onSelect={onSelect} />
        ))}
        <h3>Passing run</h3>
        {there.map((line) => (
          <p key={line} class="line">
            {line.trim()}
          </p>
        ))}
      </details>
    </section>
  );
}

/**
 * Renders one step of the explanation. Clicking it selects its record in the diagram, where the step has the same
 * number.
 */
function Step(
  props: Props & { readonly line: PageExplanation["lines"][number]; readonly number: number },
): JSX.Element {
  const { model, line, number, onSelect } = props;
  const { event, timeUs, mark, source } = line.step!;
  return (
    <p class="step">
      <span class="ordinal">
        <b class={mark === "" ? "" : mark === "fault" ? "fault" : "marked"}>{number}</b>
      </span>
      <small>{milliseconds(timeUs)}</small>
      <span>
        <button type="button" class="link" onClick={() => onSelect(model.firstOf(event))}>
          {line.text}
        </button>{" "}
        {mark !== "" && <em>{mark}</em>}
      </span>
      <small title={source}>
        {source?.split("/").at(-1)} #{event}
      </small>
    </p>
  );
}

/** Renders a line of terminal output, in which each event number (#N) is a link that selects the event. */
function Line({ model, text, onSelect }: Props & { readonly text: string }): JSX.Element {
  const parts = text.trim().split(/(#\d+)/);
  return (
    <p class={text.startsWith(" ") ? "line" : ""}>
      {parts.map((part, i) =>
        i % 2 === 0 ? (
          part.replace(/ {2,}/g, "  ")
        ) : (
          <button
            key={`${i} ${part}`}
            type="button"
            class="link"
            onClick={() => onSelect(model.firstOf(Number(part.slice(1))))}
          >
            {part}
          </button>
        ),
      )}
    </p>
  );
}
