/** Renders a run's HTML page: the verdict and its explanation, the diagram, and the details of the selected record. */
import { Fragment, type JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { Activity, ServiceSteps } from "./activity.tsx";
import { addressOf } from "./address.ts";
import { type Category, categoriesOf, HIDDEN_AT_FIRST, LABELS } from "./categories.ts";
import { ChartsView, LatencyHistograms } from "./charts-view.tsx";
import { Details } from "./details.tsx";
import { shadeOf } from "./diagram.ts";
import { DiagramView } from "./diagram-view.tsx";
import { nearestRecord } from "./draw-records.ts";
import { Header } from "./header.tsx";
import type { RunModel } from "./model.ts";
import type { View } from "./picture.ts";
import { SearchBox, useSearch } from "./search-box.tsx";
import {
  failureOf,
  firstSelection,
  firstView,
  moved,
  revealing,
  stepsIn,
  wholeOf,
  within,
  zoomed,
} from "./selection.ts";
import { Faults, Steps } from "./steps.tsx";
import { Comparison, hasSteps, Summary } from "./summary.tsx";

const KEYS = [
  ["j k", "record"],
  ["J K", "host"],
  ["s S", "step"],
  ["n N", "match"],
  ["p", "previous change"],
  ["e", "failure"],
  ["← →", "pan"],
  ["+ −", "zoom"],
  ["0", "whole run"],
];

/**
 * Returns the lane shades that this run uses, for the legend. A system without elections has no leader or candidate.
 */
function legendOf({ roles }: RunModel): readonly string[] {
  const used = new Set(roles.flat().map(({ role }) => shadeOf(role)));
  return (["leader", "candidate", "down"] as const).filter((shade) => used.has(shade));
}

/**
 * Renders a run's page. `read` increases when more record data has been unpacked, which refreshes the parts that show
 * that data.
 */
export function RunView({ model, read }: { readonly model: RunModel; readonly read: number }): JSX.Element {
  const [selected, setSelected] = useState<number | null>(() => firstSelection(model, location.hash));
  const [view, setView] = useState<View>(() => revealing(model, firstView(model), selected));
  const [address, setAddress] = useState(location.hash);
  const [hidden, setHidden] = useState<ReadonlySet<Category>>(HIDDEN_AT_FIRST);
  const [openHosts, setOpenHosts] = useState<ReadonlySet<number>>(new Set());
  const [notice, setNotice] = useState("");
  const search = useSearch(model, read);
  const categories = useMemo(() => categoriesOf(model), [model]);
  const used = useMemo(() => (Object.keys(LABELS) as Category[]).filter((each) => categories.includes(each)), [model]);
  const isShown = useMemo(() => categories.map((category) => !hidden.has(category)), [model, hidden]);
  const { service, comparison } = model.page;
  const steps = useMemo(() => stepsIn(model), [model]);

  const show = (i: number | null): void => {
    setSelected(i);
    setNotice("");
    setAddress(location.hash);
    if (i !== null) model.texts.want(i);
    setView((now) => revealing(model, now, i));
  };
  const select = (i: number | null): void => {
    history.replaceState(null, "", i === null ? "#" : addressOf(model, i));
    show(i);
  };
  const step = (by: 1 | -1): void => {
    const from = selected ?? Math.min(model.firstAt(view.fromUs), model.count - 1);
    const fits = (i: number): boolean => isShown[i]! && model.host[i] === model.host[from];
    let next = from + by;
    while (next >= 0 && next < model.count && !fits(next)) next += by;
    if (next >= 0 && next < model.count) select(next);
  };
  const nextHost = (by: 1 | -1): void => {
    const timeUs = selected === null ? view.fromUs : model.timeUs[selected]!;
    for (let host = (model.host[selected ?? -1] ?? -1) + by; model.ofHost[host] !== undefined; host += by) {
      const nearest = nearestRecord(model, host, isShown, { timeUs, reachUs: Infinity });
      if (nearest === null) continue;
      select(nearest);
      break;
    }
  };
  /** Selects the next or previous of these records, which must be in order, and wraps around at the ends. */
  const nextAmong = (records: Int32Array | null, by: 1 | -1): void => {
    const next =
      by > 0
        ? (records?.find((i) => i > (selected ?? -1)) ?? records?.at(0))
        : (records?.findLast((i) => i < (selected ?? Infinity)) ?? records?.at(-1));
    if (next !== undefined) select(next);
  };
  /** Follows the numbers of the steps, which need not be in the order of their records. */
  const nextStep = (by: 1 | -1): void => {
    const records = [...new Set(steps.flatMap(({ record }) => record ?? []))];
    const place = records.indexOf(selected ?? -1);
    if (place < 0) nextAmong(Int32Array.from(records).sort(), by);
    else select(records.at((place + by) % records.length)!);
  };
  const showFailure = (): void => {
    const failure = failureOf(model);
    if (failure !== null) select(failure);
    else setNotice(model.page.verdict === "failed" ? "The failure is outside this page." : "There is no failure.");
  };
  /** Selects a record from a list. In a narrow window the diagram is below the lists, so the page scrolls to it. */
  const selectListed = (i: number | null): void => {
    select(i);
    const [side, main] = [".side", ".main"].map((part) => document.querySelector(part)!.getBoundingClientRect());
    if (main!.top >= side!.bottom) document.querySelector(".diagram")!.scrollIntoView();
  };
  const zoom = (factor: number): void => setView((now) => zoomed(model, now, factor, selected));
  const previousChange = (): void => {
    const before = selected === null ? null : model.changeBefore(selected);
    if (before !== null) select(before);
  };
  const showWhole = (): void => setView(wholeOf(model));
  useKeys({
    ArrowLeft: () => setView((now) => moved(model, now, -0.25)),
    ArrowRight: () => setView((now) => moved(model, now, 0.25)),
    "+": () => zoom(0.5),
    "-": () => zoom(2),
    "0": showWhole,
    j: () => step(1),
    k: () => step(-1),
    J: () => nextHost(1),
    K: () => nextHost(-1),
    s: () => nextStep(1),
    S: () => nextStep(-1),
    n: () => nextAmong(search.matches, 1),
    N: () => nextAmong(search.matches, -1),
    p: previousChange,
    e: showFailure,
    Escape: () => select(null),
    "/": () => document.getElementById("search")!.focus(),
  });

  useEffect(() => {
    const follow = (): void => show(firstSelection(model, location.hash));
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, [model]);

  const states = useMemo(() => legendOf(model), [model]);
  // Memoize the parts around the diagram, so that panning and zooming do not render them again.
  const header = useMemo(() => <Header model={model} />, [model]);
  const side = useMemo(() => {
    const lists = { selected, onSelect: selectListed };
    return (
      <div class="side">
        <Summary model={model} onSelect={selectListed} />
        <div class="pane lists">
          {hasSteps(model) ? (
            <ServiceSteps service={service!} {...lists} />
          ) : (
            steps.length > 0 && <Steps model={model} {...lists} />
          )}
          {comparison !== null && <Comparison model={model} comparison={comparison} onSelect={selectListed} />}
          <Faults model={model} {...lists} />
        </div>
        {service !== null && <Activity service={service} hasPolling={!hidden.has("polling")} {...lists} />}
      </div>
    );
  }, [model, selected, hidden, read]);
  const histograms = useMemo(() => <LatencyHistograms model={model} />, [model]);
  const details = useMemo(
    () =>
      selected !== null && (
        <Details
          key={selected}
          model={model}
          selected={selected}
          onSelect={select}
          onPreviousChange={previousChange}
          openHosts={openHosts}
          onToggleHost={(host) => setOpenHosts(toggled(openHosts, host))}
        />
      ),
    [model, selected, read, openHosts],
  );
  return (
    <>
      <div class="debugger">
        {header}
        {side}
        <div class="main">
          <div class="tools">
            <span class="categories">
              {used.map((category) => (
                <label key={category}>
                  <input
                    type="checkbox"
                    checked={!hidden.has(category)}
                    onChange={() => setHidden(toggled(hidden, category))}
                  />
                  <i class={`dot ${category}`} /> {LABELS[category]}
                </label>
              ))}
              <span class="legend">
                {states.map((state) => (
                  <Fragment key={state}>
                    <i class={`swatch ${state}`} /> {state === "down" ? "down or paused" : state}{" "}
                  </Fragment>
                ))}
              </span>
            </span>
            <SearchBox {...search} selected={selected} onNext={(by) => nextAmong(search.matches, by)} />
            {notice !== "" && <span role="alert">{notice}</span>}
            <span class="zoom">
              {model.page.verdict === "failed" && (
                <button type="button" onClick={() => setView(firstView(model))}>
                  Failure
                </button>
              )}
              <button type="button" onClick={showWhole}>
                Whole {model.page.history ? "history" : "run"}
              </button>
              <button type="button" onClick={() => zoom(0.5)} aria-label="Zoom in">
                +
              </button>
              <button type="button" onClick={() => zoom(2)} aria-label="Zoom out">
                −
              </button>
            </span>
          </div>
          <DiagramView
            model={model}
            view={view}
            selected={selected}
            isShown={isShown}
            matches={search.matches}
            onView={(next) => setView(within(model, next))}
            onSelect={select}
          />
          {details ||
            (address === "" ? (
              <p class="hint">
                {model.page.history
                  ? "Select an operation to see its entry."
                  : "Select a record to see its causes, its effects and the state of every host."}
              </p>
            ) : (
              <p class="hint" role="alert">
                This page has no record at <code>{address}</code>. Its records belong to the events {model.event[0]} to{" "}
                {model.event.at(-1)}, and some events leave none.
              </p>
            ))}
          <p class="keys">
            {KEYS.map(([keys, purpose]) => (
              <span key={keys}>
                <kbd>{keys}</kbd> {purpose}
              </span>
            ))}
          </p>
        </div>
      </div>
      {model.hasTimes && (
        <div class="below">
          <ChartsView model={model} view={view} />
          {histograms}
        </div>
      )}
    </>
  );
}

function toggled<T>(set: ReadonlySet<T>, member: T): ReadonlySet<T> {
  const next = new Set(set);
  if (!next.delete(member)) next.add(member);
  return next;
}

/** A hook that installs the page's keyboard shortcuts. They are disabled while the search box has the focus. */
function useKeys(keys: { readonly [key: string]: () => void }): void {
  // Use a layout effect. `useEffect` runs only after the next frame, so a quick second key press would still act on the
  // previous selection.
  useLayoutEffect(() => {
    const listen = (event: KeyboardEvent): void => {
      if (event.target instanceof HTMLInputElement && event.target.type === "search") return;
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      const act = keys[event.key];
      if (act === undefined) return;
      event.preventDefault();
      act();
    };
    addEventListener("keydown", listen);
    return () => removeEventListener("keydown", listen);
  });
}
