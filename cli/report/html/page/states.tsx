/** Renders the state of every host after the selected record. */
import type { JSX } from "preact";
import { counted } from "../../../../runtime/text/numbers.ts";
import type { HostState } from "../host-states.ts";
import type { RunModel } from "./model.ts";

export function States(props: {
  readonly model: RunModel;
  readonly selected: number;
  readonly onPreviousChange: () => void;
}): JSX.Element {
  const { model, selected, onPreviousChange } = props;
  const { hosts, actions } = model.page;
  const until = model.settledAt(selected);
  const states = model.statesAfter(until);
  const own = model.host[selected]!;
  const places = [...hosts.keys()];
  return (
    <section class="states">
      <h2>
        State after {until === selected ? "this record" : `event ${model.event[selected]}`}{" "}
        {actions.includes("host.observe") && model.changeBefore(selected) !== null && (
          <button type="button" onClick={onPreviousChange} title="p">
            previous change
          </button>
        )}
      </h2>
      {states === null && <p>Loading …</p>}
      <dl>
        {states !== null &&
          (hosts.length > HOSTS_IN_ORDER ? places.sort((x, y) => Number(y === own) - Number(x === own)) : places).map(
            (host) => <Host key={host} name={hosts[host]!} state={states.of(host)} isOwn={host === own} />,
          )}
      </dl>
    </section>
  );
}

/** With more hosts than this, the selected record's host comes first, so that it is visible without scrolling. */
const HOSTS_IN_ORDER = 4;

function Host(props: { readonly name: string; readonly state: HostState; readonly isOwn: boolean }): JSX.Element {
  const { observed, files, status } = props.state;
  const open = [...files].filter(([, { unsynced }]) => unsynced > 0);
  return (
    <div class={props.isOwn ? `${status} own` : status}>
      <dt>{props.name}</dt>
      <dd>
        {status !== "up" && <em>{status}</em>}
        {status === "down" && observed.size > 0 && <small> Before it went down, it had reported:</small>}
        {status === "up" && observed.size === 0 && files.size === 0 && <small>no state reported</small>}
        {[...observed].map(([name, fields]) => (
          <p key={name}>
            {name !== "state" && <b>{name}</b>}{" "}
            {[...fields].map(([field, value]) => `${field} ${textOf(value)}`).join(", ")}
          </p>
        ))}
        {files.size > 0 && (
          <p>
            <b>disk</b>{" "}
            {open.length === 0
              ? `all writes synced (${counted(files.size, "file")})`
              : open.map(([path, { unsynced }]) => `${counted(unsynced, "unsynced write")} to ${path}`).join(", ")}
          </p>
        )}
      </dd>
    </div>
  );
}

export function textOf(value: unknown): string {
  return typeof value === "string" && value !== "" ? value : JSON.stringify(value);
}
