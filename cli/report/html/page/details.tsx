/**
 * Renders the details of the selected trace record: its data, its causes and effects, nearby records and log lines, and
 * the state of each host at that time.
 */
import type { JSX } from "preact";
import { STEP_ACTION } from "../page-data.ts";
import type { RunModel } from "./model.ts";
import { type OpenHosts, States, textOf } from "./states.tsx";
import { wordsOf } from "./words.ts";

const EFFECTS_MAX = 12;
const AROUND = 6;
const LOGS = 5;

type Props = { readonly model: RunModel; readonly selected: number; readonly onSelect: (i: number) => void };

export function Details(props: Props & OpenHosts & { readonly onPreviousChange: () => void }): JSX.Element {
  const { model, selected, onSelect } = props;
  const { service, history } = model.page;
  const chain = model.chainOf(selected).filter((i) => i !== selected && service?.noise[i] !== "packet");
  const action = model.actionOf(selected);
  const fields = Object.entries(model.dataOf(selected));
  const isFault = action === "nemesis.strike" || action === "nemesis.heal";
  const effects = isFault ? model.faultEffectsOf(selected) : model.effectsOf(selected, EFFECTS_MAX);
  // A service's page already shows log lines in its table of requests.
  const logs = service === null ? logsAround(model, selected) : [];
  const record = (
    <section class="record">
      <h2>
        {model.hostOf(selected)} {wordsOf(model, selected)}
      </h2>
      <small>
        {!history &&
          `${action === STEP_ACTION ? "A step without a trace record" : action} on ${model.hostOf(selected)}, `}
        {history ? "entry" : "event"} {model.event[selected]}
        {model.hasTimes && `, ${model.timeText(model.timeUs[selected]!)}`}
      </small>
    </section>
  );
  const data = fields.length > 0 && (
    <section class="fields">
      <Fields fields={fields} />
    </section>
  );
  const effectList = (
    <section class="effects">
      <h2>Effects of {isFault ? "this fault" : `event ${model.event[selected]}`}</h2>
      {effects.length === 0 && <p>No recorded effects.</p>}
      {effects.length > 0 && <Records model={model} records={effects} onSelect={onSelect} />}
    </section>
  );
  const around = model.host[selected]! >= 0 && <Around model={model} selected={selected} onSelect={onSelect} />;
  // A recorded history has neither states nor causes.
  if (history)
    return (
      <div class="details">
        <div class="pane">
          {record}
          {data}
        </div>
        <div class="pane">{around}</div>
      </div>
    );
  return (
    <div class="details">
      <div class="pane">
        {record}
        <States {...props} />
      </div>
      <div class="pane">
        {isFault && effectList}
        {data}
        <section>
          <h2>Causes</h2>
          {chain.length === 0 && <p>Started directly by the scenario.</p>}
          {chain.length > 0 && <Records model={model} records={chain.slice(-EFFECTS_MAX)} onSelect={onSelect} />}
        </section>
        {!isFault && effectList}
        {around}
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
      <h2>Nearby {model.page.history ? "entries in this lane" : `records on ${model.hostOf(selected)}`}</h2>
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
          <small>{model.timeText(model.timeUs[i]!)}</small>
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
