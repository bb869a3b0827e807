/** Renders the state of every host after the selected record. */
import type { JSX } from "preact";
import { isMarked, readable } from "../../../../checkers/marked-values.ts";
import { counted } from "../../../../runtime/text/numbers.ts";
import type { HostState } from "../host-states.ts";
import type { RunModel } from "./model.ts";

/** The hosts whose whole state is shown. The others share `LINES`, so that all hosts fit on the screen. */
export type OpenHosts = { readonly openHosts: ReadonlySet<number>; readonly onToggleHost: (host: number) => void };

const LINES = 8;

export function States(
  props: OpenHosts & { readonly model: RunModel; readonly selected: number; readonly onPreviousChange: () => void },
): JSX.Element {
  const { model, selected, onPreviousChange } = props;
  const { hosts, actions } = model.page;
  const until = model.settledAt(selected);
  const states = model.statesAfter(until);
  const own = model.host[selected]!;
  const hasState = ({ status, observed, files }: HostState): boolean =>
    status !== "up" || observed.size + files.size > 0;
  const places = [...hosts.keys()].filter((host) => states !== null && hasState(states.of(host)));
  // If even one line for each host is too much, the selected record's host comes first.
  if (places.length > LINES) places.sort((x, y) => Number(y === own) - Number(x === own));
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
      <dl style={{ "--lines": `${Math.max(1, Math.floor(LINES / Math.max(1, places.length)))}` }}>
        {places.map((host) => (
          <Host key={host} {...props} host={host} name={hosts[host]!} state={states!.of(host)} isOwn={host === own} />
        ))}
      </dl>
      {states !== null && places.length < hosts.length && (
        <small>No state reported: {hosts.filter((_, host) => !places.includes(host)).join(", ")}</small>
      )}
    </section>
  );
}

function Host(
  props: OpenHosts & {
    readonly host: number;
    readonly name: string;
    readonly state: HostState;
    readonly isOwn: boolean;
  },
): JSX.Element {
  const { observed, files, status } = props.state;
  const open = [...files].filter(([, { unsynced }]) => unsynced > 0);
  const isOpen = props.openHosts.has(props.host);
  // Only the first line may be visible, so begin with the host's own summary of its state, and with its role.
  const rank = (name: string): number => Number(!/(^|\.)(state|role)$/.test(name));
  const ranked = <T,>(map: ReadonlyMap<string, T>): [string, T][] => [...map].sort(([x], [y]) => rank(x) - rank(y));
  return (
    <div class={props.isOwn ? `${status} own` : status}>
      <dt>
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => props.onToggleHost(props.host)}>
          {props.name}
        </button>
      </dt>
      <dd class={isOpen ? "" : "brief"}>
        {status !== "up" && <em>{status}</em>}
        {status === "down" && observed.size > 0 && <small> last reported: </small>}
        {ranked(observed).map(([name, fields]) => (
          <p key={name}>
            {name !== "state" && <b>{name}</b>}{" "}
            {ranked(fields)
              .map(([field, value]) => `${field} ${textOf(value)}`)
              .join(", ")}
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
  return typeof value === "string" && value !== "" && !isMarked(value) ? value : `${readable(value)}`;
}
