/**
 * Renders the findings of a run: the properties that were violated or held, the explanation's remarks, and where a
 * similar passing run diverges.
 */
import type { JSX } from "preact";
import { counted } from "../../../../runtime/text/numbers.ts";
import type { PageComparison, PageProperty } from "../page-data.ts";
import { Command } from "./command.tsx";
import type { RunModel } from "./model.ts";
import { recordOf } from "./selection.ts";
import { operationLabel } from "./words.ts";

const REASON_LINES_MAX = 4;
const PROOF_ROWS_MAX = 6;

type Props = { readonly model: RunModel; readonly onSelect: (i: number | null) => void };

export function Summary({ model, onSelect }: Props): JSX.Element {
  const { verdict, properties, explanation, isLive, replay } = model.page;
  // For a failed run, show only the violated properties, since unknown ones add nothing.
  const broken = properties.filter((each) => each.verdict === (verdict === "failed" ? "invalid" : "unknown"));
  const held = properties.filter((each) => each.verdict === "valid" && !each.isIdle);
  const idle = properties.filter((each) => each.verdict === "valid" && each.isIdle);
  const lines = explanation?.lines ?? [];
  const remarks = lines.filter(({ step, isHeading }, i) => step === null && !(isHeading && lines[i + 1]?.step));
  return (
    <div class="pane findings">
      {broken.map((property) => (
        <Property key={property.name} model={model} property={property} onSelect={onSelect} />
      ))}
      {verdict === "failed" && explanation === null && !isLive && (
        <section class="unexplained">
          This page has no explanation. To see the steps that led to the failure, run{" "}
          <Command text={replay.replace(" replay ", " explain ")} />
        </section>
      )}
      {remarks.length > 0 && (
        <section>
          <h2>Why it fails</h2>
          {remarks.map(({ text, isHeading }) => (isHeading ? <h3 key={text}>{text}</h3> : <p key={text}>{text}</p>))}
        </section>
      )}
      {verdict !== "failed" && (
        <section class="held">
          <h2>{counted(held.length, "property", "properties")} held</h2>
          <p>{held.map(({ name }) => name).join(", ")}</p>
          {model.page.history && <p class="hint">{held[0]?.reason}</p>}
          {idle.length > 0 && <p class="hint">Nothing to check: {idle.map(({ name }) => name).join(", ")}</p>}
        </section>
      )}
    </div>
  );
}

export function hasSteps({ page }: RunModel): boolean {
  return (page.service?.steps.length ?? 0) > 0;
}

function Property(props: Props & { readonly property: PageProperty }): JSX.Element {
  const { model, property, onSelect } = props;
  const rows = (hasSteps(model) ? [] : property.proof).map((place) => {
    const { callUs, returnUs } = model.page.operations[place]!;
    return (
      <li key={place}>
        <button type="button" class="link" onClick={() => onSelect(recordOf(model, place))}>
          {operationLabel(model, place)}
        </button>{" "}
        {place === property.violation && <em>violation </em>}
        <small>
          {model.timeText(callUs)} to {returnUs === null ? "the end" : model.timeText(returnUs)}
        </small>
      </li>
    );
  });
  // Fold the start of a long proof of a recorded history, so that the violation is visible.
  const hidden =
    model.page.history && rows.length > PROOF_ROWS_MAX
      ? Math.max(0, property.proof.indexOf(property.violation ?? -1) - 3)
      : 0;
  return (
    <section class="broken">
      <h2>{property.name}</h2>
      {property.reason
        .split("\n")
        .slice(0, property.isInvariant || model.page.history ? undefined : REASON_LINES_MAX)
        .map((line) => (
          <p key={line}>{line}</p>
        ))}
      <Differences differences={property.differences ?? []} />
      {hidden > 0 && (
        <details>
          <summary>{counted(hidden, "earlier operation")}</summary>
          <ol>{rows.slice(0, hidden)}</ol>
        </details>
      )}
      {rows.length > 0 && <ol start={hidden + 1}>{rows.slice(hidden)}</ol>}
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

export function Comparison(props: Props & { readonly comparison: PageComparison }): JSX.Element {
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
        , {model.timeText(timeUs)}.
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
