/** Renders the lists beside the diagram in which each row selects a record: the explanation's steps, and the faults. */
import type { JSX, RefObject } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { counted } from "../../../../runtime/text/numbers.ts";
import type { RunModel } from "./model.ts";
import { recordAt, stepsIn } from "./selection.ts";
import { faultLabel, wordsOf } from "./words.ts";

type Props = { readonly model: RunModel; readonly selected: number | null; readonly onSelect: (i: number) => void };

/** A hook that scrolls the selected row of a list into the visible part of its pane, without scrolling the page. */
export function useSelectedInView<T extends HTMLElement>(selected: number | null): RefObject<T | null> {
  const list = useRef<T>(null);
  useEffect(() => {
    const row = list.current?.querySelector(".selected")?.getBoundingClientRect();
    const pane = list.current?.closest(".pane");
    if (!row || !pane) return;
    const { top, bottom } = pane.getBoundingClientRect();
    pane.scrollTop += Math.min(row.top - top, Math.max(0, row.bottom - bottom));
  }, [selected]);
  return list;
}

/** Renders the numbered list of the explanation's steps. The diagram labels the steps with the same numbers. */
export function Steps({ model, selected, onSelect }: Props): JSX.Element {
  return (
    <section class="steps" ref={useSelectedInView(selected)}>
      <h2>{model.page.history?.heading ?? "Steps that led to it"}</h2>
      {stepsIn(model).map(({ record, timeUs, text, mark, source }, i) => (
        <p key={i} class={record !== null && record === selected ? "step selected" : "step"}>
          <span class="ordinal">
            <b class={mark === "" ? "" : mark === "fault" ? "fault" : "marked"}>{i + 1}</b>
          </span>
          <small class="time">{model.timeText(timeUs)}</small>
          <span>
            <button type="button" class="link" disabled={record === null} onClick={() => onSelect(record!)}>
              {text} {mark !== "" && <em>{mark}</em>} <small title={source}>{source?.split("/").at(-1)}</small>
            </button>
          </span>
        </p>
      ))}
    </section>
  );
}

/**
 * Lists the faults, because the bar of a brief fault has no room for a label, and cannot be reached by keyboard. A second
 * list explains the other grey spans of the diagram, such as a restart by the scenario.
 */
export function Faults({ model, ...props }: Props): JSX.Element {
  const { faults, away } = model.page;
  const injected = faults.map((fault) => {
    const effects = fault.endUs !== null && fault.effects !== null && counted(fault.effects, "effect");
    const note = [fault.details, effects].filter(Boolean).join(", ");
    return { record: fault.record, timeUs: fault.startUs, text: faultLabel(model, fault), note };
  });
  const others = away
    .filter(({ host, fromUs }) => !faults.some(({ hosts, startUs }) => startUs === fromUs && hosts.includes(host)))
    .map((span) => {
      const record = recordAt(model, span);
      const text = `${model.page.hosts[span.host]} ${record === null ? `is ${span.role}` : wordsOf(model, record)}`;
      return { record, timeUs: span.fromUs, text, note: `${span.role} until ${model.timeText(span.toUs)}` };
    })
    .sort((x, y) => x.timeUs - y.timeUs);
  return (
    <>
      <Rows model={model} heading="Faults" rows={injected} {...props} />
      <Rows model={model} heading="Other downtime" rows={others} {...props} />
    </>
  );
}

type Row = { readonly record: number | null; readonly timeUs: number; readonly text: string; readonly note: string };

function Rows(props: Props & { readonly heading: string; readonly rows: readonly Row[] }): JSX.Element | null {
  const { model, selected, onSelect, heading, rows } = props;
  if (rows.length === 0) return null;
  return (
    <section class="faults">
      <h2>{heading}</h2>
      {rows.map(({ record, timeUs, text, note }, i) => (
        <p key={i} class={record !== null && record === selected ? "step selected" : "step"}>
          <span />
          <small class="time">{model.timeText(timeUs)}</small>
          <span>
            <button type="button" class="link" disabled={record === null} onClick={() => onSelect(record!)}>
              {text}
            </button>{" "}
            <small>{note}</small>
          </span>
        </p>
      ))}
    </section>
  );
}
