/**
 * Renders the details of the selected trace record: its data, its causes and effects, nearby records and log lines, and
 * the state of each host at that time.
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { counted } from "../../../../runtime/text/numbers.ts";
import type { HostState } from "../host-states.ts";
import { milliseconds, type RunModel } from "./model.ts";
import { wordsOf } from "./words.ts";

const EFFECTS_MAX = 12;
const AROUND = 6;
const LOGS = 5;
/**
 * The other hosts' states are initially expanded if there are at most this many. With more than `HOSTS_LISTED`, the
 * list of hosts is collapsed too.
 */
const HOSTS_OPEN = 4;
const HOSTS_LISTED = 12;

type Props = { readonly model: RunModel; readonly selected: number; readonly onSelect: (i: number) => void };

export function Details(props: Props & { readonly onPreviousChange: () => void }): JSX.Element {
  const { model, selected, onSelect } = props;
  const { service } = model.page;
  const chain = model.chainOf(selected).filter((i) => i !== selected && service?.noise[i] !== "packet");
  const effects = model.effectsOf(selected, EFFECTS_MAX);
  // A service's page already shows log lines in its table of requests.
  const logs = service === null ? logsAround(model, selected) : [];
  return (
    <div class="details">
      <div>
        <section class="record">
          <h2>
            {model.actionOf(selected)} <small>on {model.hostOf(selected)}</small>
          </h2>
          <p>
            event {model.event[selected]}, {milliseconds(model.timeUs[selected]!)}
          </p>
          <Fields fields={Object.entries(model.dataOf(selected))} />
        </section>
        <States {...props} />
      </div>
      <div>
        <section>
          <h2>Causes</h2>
          {chain.length === 0 && <p>Started directly by the scenario.</p>}
          {chain.length > 0 && <Records model={model} records={chain.slice(-EFFECTS_MAX)} onSelect={onSelect} />}
        </section>
        <section>
          <h2>Effects</h2>
          {effects.length === 0 && <p>No recorded effects.</p>}
          {effects.length > 0 && <Records model={model} records={effects} onSelect={onSelect} />}
        </section>
      </div>
      <div>
        {model.host[selected]! >= 0 && <Around model={model} selected={selected} onSelect={onSelect} />}
        {logs.length > 0 && (
          <section>
            <h2>Nearby log lines</h2>
            <Records model={model} records={logs} selected={selected} onSelect={onSelect} />
          </section>
        )}
      </div>
    </div>
  );
}

/** Renders the records of the selected record's host just before and after it. */
function Around({ model, selected, onSelect }: Props): JSX.Element {
  const { service } = model.page;
  const all = model.ofHost[model.host[selected]!]!;
  const records = service === null ? all : all.filter((i) => i === selected || service.noise[i] === "");
  const place = records.indexOf(selected);
  const near = [...records.subarray(Math.max(0, place - AROUND), place + AROUND + 1)];
  return (
    <section>
      <h2>Nearby records on {model.hostOf(selected)}</h2>
      <Records model={model} records={near} selected={selected} onSelect={onSelect} />
    </section>
  );
}

/** Returns the records of the log lines nearest to the selected record, on any host. */
function logsAround(model: RunModel, selected: number): number[] {
  const isLog = model.page.actions.map((action) => action === "host.log" || action === "host.print");
  if (!isLog.includes(true)) return [];
  const found: number[] = [];
  for (let i = selected; i >= 0 && found.length < LOGS; i--) if (isLog[model.action[i]!]!) found.unshift(i);
  const before = found.length;
  for (let i = selected + 1; i < model.count && found.length < before + LOGS; i++)
    if (isLog[model.action[i]!]!) found.push(i);
  return found;
}

function States(props: Props & { readonly onPreviousChange: () => void }): JSX.Element | null {
  const { model, selected, onPreviousChange } = props;
  const own = model.host[selected]!;
  const hasOwnState = model.hasState[own] === true;
  const clients = new Set(model.page.operations.map(({ host }) => host));
  const others = model.page.hosts.flatMap((_, host) =>
    host === own || clients.has(host) || !model.hasState[host]! || model.page.service !== null ? [] : [host],
  );
  if (!hasOwnState && others.length === 0) return null;
  const list = others.map((host) => (
    <OtherHost key={host} model={model} host={host} selected={selected} isFirstOpen={others.length <= HOSTS_OPEN} />
  ));
  return (
    <section class="states">
      {hasOwnState && (
        <>
          <h2>
            State of {model.hostOf(selected)}{" "}
            {model.page.actions.includes("host.observe") && (
              <button type="button" onClick={onPreviousChange} title="p">
                previous change
              </button>
            )}
          </h2>
          <StateOf model={model} host={own} selected={selected} />
        </>
      )}
      {others.length > 0 && others.length <= HOSTS_LISTED && list}
      {others.length > HOSTS_LISTED && (
        <details>
          <summary>{others.length} other hosts</summary>
          {list}
        </details>
      )}
    </section>
  );
}

type OfHost = { readonly model: RunModel; readonly host: number; readonly selected: number };

/** Renders another host's state as a collapsible section. The state is computed only while the section is open. */
function OtherHost(props: OfHost & { readonly isFirstOpen: boolean }): JSX.Element {
  const { model, host, selected, isFirstOpen } = props;
  const [isOpen, setOpen] = useState(isFirstOpen);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {model.page.hosts[host]} <small>{model.roleAt(host, model.timeUs[selected]!)}</small>
      </summary>
      {isOpen && <StateOf {...props} />}
    </details>
  );
}

function StateOf({ model, host, selected }: OfHost): JSX.Element {
  const state = model.stateAt(host, selected);
  return state === null ? <p>Loading …</p> : <State state={state} />;
}

function State({ state: { observed, files } }: { readonly state: HostState }): JSX.Element {
  const open = [...files].filter(([, { unsynced }]) => unsynced > 0);
  return (
    <>
      {observed.size === 0 && files.size === 0 && <p>No state recorded yet.</p>}
      {[...observed].map(([name, fields]) => (
        <p key={name}>
          <b>{name}</b> {[...fields].map(([field, value]) => `${field} ${textOf(value)}`).join(", ")}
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
    </>
  );
}

function Records(props: {
  readonly model: RunModel;
  readonly records: readonly number[];
  readonly selected?: number;
  readonly onSelect: (i: number) => void;
}): JSX.Element {
  const { model, records, selected, onSelect } = props;
  return (
    <ol class="records">
      {records.map((i) => (
        <li key={i} class={i === selected ? "selected" : ""}>
          <small>{milliseconds(model.timeUs[i]!)}</small>
          <span>{model.hostOf(i)}</span>
          <button type="button" class="link" onClick={() => onSelect(i)}>
            {wordsOf(model, i)}
          </button>
        </li>
      ))}
    </ol>
  );
}

function Fields({ fields }: { readonly fields: readonly (readonly [string, unknown])[] }): JSX.Element {
  return (
    <dl>
      {fields.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{textOf(value)}</dd>
        </div>
      ))}
    </dl>
  );
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
