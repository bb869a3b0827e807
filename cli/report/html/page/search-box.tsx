/** The search box of a run's page, and the hook that computes its matches. */
import type { JSX, TargetedKeyboardEvent } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { grouped } from "../../../../runtime/text/numbers.ts";
import type { RunModel } from "./model.ts";
import { Search } from "./search.ts";

type Searching = {
  readonly setQuery: (query: string) => void;
  /** The matching records, or null while the box is empty. */
  readonly matches: Int32Array | null;
  readonly isComplete: boolean;
};

/**
 * A hook that holds the search query and its matching records. It indexes one batch of records per frame. The caller
 * increases `read` whenever more record data has been unpacked, which resumes the indexing.
 */
export function useSearch(model: RunModel, read: number): Searching {
  const search = useMemo(() => new Search(model), [model]);
  const [query, setQuery] = useState("");
  const [slices, setSlices] = useState(0);
  useEffect(() => {
    if (query !== "" && search.extend()) setSlices(slices + 1);
  }, [query, slices, read]);
  const matches = useMemo(() => (query === "" ? null : search.find(query)), [query, slices, read]);
  return { setQuery, matches, isComplete: search.isComplete };
}

export function SearchBox(
  props: Searching & { readonly selected: number | null; readonly onNext: (by: 1 | -1) => void },
): JSX.Element {
  const { setQuery, matches, isComplete, selected, onNext } = props;
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLInputElement>): void => {
    if (event.key === "Enter") onNext(event.shiftKey ? -1 : 1);
    if (event.key !== "Escape") return;
    // Some browsers clear a search box on Escape. Prevent that, so that the keys n and N can still step through the
    // matches.
    event.preventDefault();
    event.currentTarget.blur();
  };
  const ordinal = (matches?.indexOf(selected ?? -1) ?? -1) + 1;
  return (
    <>
      <input
        id="search"
        type="search"
        placeholder="Search ( / )"
        aria-label="Search the run"
        onInput={(event) => setQuery(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      {matches !== null && (
        <span role="status">
          {ordinal > 0 && `${grouped(ordinal)} of `}
          {grouped(matches.length)} found{isComplete ? "" : " so far"}
          {matches.length > 0 && ordinal === 0 && "; Enter: next"}
        </span>
      )}
    </>
  );
}
