/** Renders the lists beside the diagram in which each row selects a record: the explanation's steps, and the faults. */
import type { JSX, RefObject } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { counted } from "../../../../runtime/text/numbers.ts";
import { milliseconds, type RunModel } from "./model.ts";
import { stepsIn } from "./selection.ts";
import { faultLabel } from "./words.ts";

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
      <h2>Steps that led to it</h2>
      {stepsIn(model).map(({ record, timeUs, text, mark, source }, i) => (
        <p key={i} class={record !== null && record === selected ? "step selected" : "step"}>
          <span class="ordinal">
            <b class={mark === "" ? "" : mark === "fault" ? "fault" : "marked"}>{i + 1}</b>
          </span>
          <small class="time">{milliseconds(timeUs)}</small>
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

/** Lists the faults, because the bar of a brief fault has no room for a label, and cannot be reached by keyboard. */
export function Faults({ model, selected, onSelect }: Props): JSX.Element | null {
  const { faults } = model.page;
  if (faults.length === 0) return null;
  return (
    <section class="faults">
      <h2>Faults</h2>
      {faults.map((fault, i) => (
        <p key={i} class={fault.record !== null && fault.record === selected ? "step selected" : "step"}>
          <span />
          <small class="time">{milliseconds(fault.startUs)}</small>
          <span>
            <button type="button" class="link" disabled={fault.record === null} onClick={() => onSelect(fault.record!)}>
              {faultLabel(model, fault)}
            </button>{" "}
            <small>
              {[fault.details, fault.endUs !== null && counted(fault.effects, "effect")].filter(Boolean).join(", ")}
            </small>
          </span>
        </p>
      ))}
    </section>
  );
}
