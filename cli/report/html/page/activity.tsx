/**
 * Renders a service's activity as tables: the steps that led to its failure, and the requests and log lines around the
 * selected record.
 */
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { counted } from "../../../../runtime/text/numbers.ts";
import type { PageActivity, PageService } from "../page-data.ts";
import { milliseconds } from "./model.ts";
import { useSelectedInView } from "./steps.tsx";

/** Number of activity rows that are rendered before and after the selected row. */
const AROUND = 150;

type Props = {
  readonly service: PageService;
  readonly selected: number | null;
  readonly onSelect: (i: number) => void;
};

export function ServiceSteps({ service, ...props }: Props): JSX.Element {
  return (
    <table
      class="activity steps"
      aria-label="Steps that led to the failure"
      ref={useSelectedInView<HTMLTableElement>(props.selected)}
    >
      <tbody>
        {service.steps.map((row, i) => (
          <Row key={i} row={row} number={i + 1} {...props} />
        ))}
      </tbody>
    </table>
  );
}

export function Activity({ service, hasPolling, ...props }: Props & { readonly hasPolling: boolean }): JSX.Element {
  const rows = hasPolling ? service.activity : service.activity.filter(({ kind }) => kind !== "polling");
  const next = rows.findIndex(({ record }) => record! >= (props.selected ?? 0));
  const middle = next < 0 ? rows.length - 1 : next;
  const from = Math.max(0, middle - AROUND);
  const near = rows.slice(from, middle + AROUND);
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const row = box.current!.querySelectorAll("tr")[middle - from];
    box.current!.scrollTop = (row?.offsetTop ?? 0) - box.current!.clientHeight / 2;
  }, [middle, hasPolling]);
  const hidden = service.activity.length - rows.length;
  const notes = [
    ...(near.length < rows.length ? [`${near.length} of ${rows.length} rows, around the selected one`] : []),
    ...(hidden > 0 ? [`${counted(hidden, "request")} of idle polling hidden`] : []),
  ];
  return (
    <section class="requests">
      <h2>
        Requests and log lines <small>{notes.join("; ")}</small>
      </h2>
      <div class="pane" ref={box}>
        <table class="activity">
          <tbody>
            {near.map((row, i) => (
              <Row key={from + i} row={row} {...props} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function Row(props: Omit<Props, "service"> & { readonly row: PageActivity; readonly number?: number }): JSX.Element {
  const { record, timeUs, host, kind, text, mark, peer, code, response } = props.row;
  const isSelected = record !== null && record === props.selected;
  return (
    <tr class={`${kind}${isSelected ? " selected" : ""}`}>
      {props.number !== undefined && (
        <td class="ordinal">
          <b class={mark === "" ? "" : "marked"}>{props.number}</b>
        </td>
      )}
      <td class="time">{milliseconds(timeUs)}</td>
      <td class="who">{peer === undefined ? host : `${host} → ${peer}`}</td>
      <td class="source">{code}</td>
      <td class="what">
        <button type="button" class="link" disabled={record === null} onClick={() => props.onSelect(record!)}>
          {text}
        </button>{" "}
        {mark !== "" && <em>{mark}</em>}
      </td>
      {peer !== undefined && <td class="response">{response ?? "no response"}</td>}
    </tr>
  );
}
