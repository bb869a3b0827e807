/** Renders a run's HTML page: the verdict and its explanation, the diagram, and the details of the selected record. */
import { Fragment, type JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { Activity, Steps } from "./activity.tsx";
import { type Category, categoriesOf, HIDDEN_AT_FIRST, LABELS } from "./categories.ts";
import { ChartsView, LatencyHistograms } from "./charts-view.tsx";
import { Details } from "./details.tsx";
import { shadeOf } from "./diagram.ts";
import { DiagramView } from "./diagram-view.tsx";
import type { RunModel } from "./model.ts";
import type { View } from "./picture.ts";
import {
  around,
  failureOf,
  firstSelection,
  firstView,
  moved,
  selectedByAddress,
  wholeOf,
  within,
  zoomed,
} from "./selection.ts";
import { Summary } from "./summary.tsx";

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
  const [view, setView] = useState<View>(() => firstView(model));
  const [selected, setSelected] = useState<number | null>(() => firstSelection(model));
  const [hidden, setHidden] = useState<ReadonlySet<Category>>(HIDDEN_AT_FIRST);
  const [query, setQuery] = useState("");
  const matches = useMemo(() => (query === "" ? null : model.search(query)), [model, query, read]);
  const categories = useMemo(() => categoriesOf(model), [model]);
  const used = useMemo(() => (Object.keys(LABELS) as Category[]).filter((each) => categories.includes(each)), [model]);
  const isShown = useMemo(() => categories.map((category) => !hidden.has(category)), [model, hidden]);
  const { service } = model.page;

  const select = (i: number | null): void => {
    setSelected(i);
    if (i === null) return;
    model.texts.want(i);
    history.replaceState(null, "", `#event=${model.event[i]}`);
    const timeUs = model.timeUs[i]!;
    setView((now) => (timeUs < now.fromUs || timeUs > now.toUs ? around(model, now, timeUs) : now));
  };
  const step = (by: 1 | -1): void => {
    const from = selected ?? Math.min(model.firstAt(view.fromUs), model.count - 1);
    const fits = (i: number): boolean => isShown[i]! && model.host[i] === model.host[from];
    let next = from + by;
    while (next >= 0 && next < model.count && !fits(next)) next += by;
    if (next >= 0 && next < model.count) select(next);
  };
  const nextMatch = (): void => {
    if (matches === null || matches.length === 0) return;
    select(matches.find((i) => i > (selected ?? -1)) ?? matches[0]!);
  };
  const previousChange = (): void => {
    const before = selected === null ? null : model.changeBefore(selected);
    if (before !== null) select(before);
  };
  const showWhole = (): void => setView(wholeOf(model));
  useKeys({
    ArrowLeft: () => setView((now) => moved(model, now, -0.25)),
    ArrowRight: () => setView((now) => moved(model, now, 0.25)),
    "+": () => setView((now) => zoomed(model, now, 0.5)),
    "-": () => setView((now) => zoomed(model, now, 2)),
    "0": showWhole,
    j: () => step(1),
    k: () => step(-1),
    n: nextMatch,
    p: previousChange,
    e: () => select(failureOf(model)),
    Escape: () => setSelected(null),
    "/": () => document.getElementById("search")!.focus(),
  });

  useEffect(() => {
    const follow = (): void => select(selectedByAddress(model));
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, [model]);

  const toggle = (category: Category): void => {
    const next = new Set(hidden);
    if (!next.delete(category)) next.add(category);
    setHidden(next);
  };
  const states = useMemo(() => legendOf(model), [model]);
  // Memoize the parts around the diagram, so that panning and zooming do not render them again.
  const summary = useMemo(
    () => (
      <Summary model={model} onSelect={select}>
        {service !== null && <Steps service={service} selected={selected} onSelect={select} />}
      </Summary>
    ),
    [model, service && selected],
  );
  const activity = useMemo(
    () =>
      service !== null && (
        <Activity service={service} hasPolling={!hidden.has("polling")} selected={selected} onSelect={select} />
      ),
    [model, selected, hidden],
  );
  const histograms = useMemo(() => <LatencyHistograms model={model} />, [model]);
  const details = useMemo(
    () =>
      selected !== null && (
        <Details model={model} selected={selected} onSelect={select} onPreviousChange={previousChange} />
      ),
    [model, selected, read],
  );
  return (
    <>
      {summary}
      <div class="tools">
        {used.map((category) => (
          <label key={category}>
            <input type="checkbox" checked={!hidden.has(category)} onChange={() => toggle(category)} />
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
        <input
          id="search"
          type="search"
          placeholder="Search ( / )"
          aria-label="Search actions and data"
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && nextMatch()}
        />
        {matches !== null && <span role="status">{matches.length} found; n: next</span>}
        <span class="zoom">
          {model.page.verdict === "failed" && (
            <button type="button" onClick={() => setView(firstView(model))}>
              Failure
            </button>
          )}
          <button type="button" onClick={showWhole}>
            Whole run
          </button>
          <button type="button" onClick={() => setView(zoomed(model, view, 0.5))} aria-label="Zoom in">
            +
          </button>
          <button type="button" onClick={() => setView(zoomed(model, view, 2))} aria-label="Zoom out">
            −
          </button>
        </span>
      </div>
      <DiagramView
        model={model}
        view={view}
        selected={selected}
        isShown={isShown}
        matches={matches}
        onView={(next) => setView(within(model, next))}
        onSelect={select}
      />
      {activity}
      <ChartsView model={model} view={view} />
      {details || (
        <p class="hint">
          Click a record, or press j and k. Arrow keys pan, + and − zoom, 0 shows the whole run, e selects the failure.
        </p>
      )}
      {histograms}
    </>
  );
}

/** A hook that installs the page's keyboard shortcuts. They are disabled while the search box has the focus. */
function useKeys(keys: { readonly [key: string]: () => void }): void {
  useEffect(() => {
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
