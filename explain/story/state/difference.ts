/** Where a run first differs in state from the same run without a fault. */
import type { Fact } from "./facts.ts";
import type { Step } from "./steps.ts";

/** The first step of each run that the other never takes; null where there is none. */
export type Difference = { readonly here: Step | null; readonly there: Step | null };

/** What a host reports more often than this is its routine, and a fault shifts that in any run. */
const ROUTINE_MIN = 20;

/**
 * Steps are compared by what they change, not by when: a fault delays much that then happens all the same. The other
 * run is compared only until the time of the failure.
 */
export function firstDifference(
  here: readonly Step[],
  there: readonly Step[],
  clients: ReadonlySet<string | null>,
  fromUs: number,
  isSmall: boolean,
): Difference {
  const untilUs = here.at(-1)?.timeUs ?? 0;
  // That a host which the fault has stopped does nothing is no news.
  const isStop = ({ timeUs, facts }: Step): boolean =>
    timeUs === fromUs && facts.some(({ label }) => label.startsWith("host."));
  const stopped = new Set(here.filter(isStop).map(({ host }) => host));
  const running = there.filter(({ host }) => !stopped.has(host));
  const first = (keysOf: (step: Step) => readonly string[]): Difference => {
    const only = (own: readonly Step[], other: readonly Step[]): Step | null =>
      unmatched(own, other, keysOf).find(
        ({ host, timeUs }) => timeUs >= fromUs && timeUs <= untilUs && !clients.has(host),
      ) ?? null;
    return { here: only(here, there), there: only(running, here) };
  };
  const times = new Map<string, number>();
  for (const { host, facts } of here)
    for (const { label } of facts) times.set(`${host} ${label}`, (times.get(`${host} ${label}`) ?? 0) + 1);
  const isNews = (host: string, { sort, label, details, isInput }: Fact): boolean =>
    !isInput &&
    // A table about peers changes in another order whenever one of them is late.
    (sort !== "change" || details.some(({ value, isMinor }) => isMinor !== true && !value.startsWith("[{"))) &&
    // That the fault stops a host is said with the fault.
    !/^(host|disk|nemesis)\./.test(label) &&
    sort !== "step" &&
    (sort !== "event" || (times.get(`${host} ${label}`) ?? 0) < ROUTINE_MIN);
  const inState = first(({ host, facts }) => facts.filter((fact) => isNews(host, fact)).map(keyOf));
  if (inState.here !== null || inState.there !== null || !isSmall) return inState;
  // A system that reports nothing shows its state only in its messages. In a long run, most of them are routine.
  return first(({ received }) =>
    received === null || ["data", "udp"].includes(received.type) ? [] : [`${received.type} ${received.from}`],
  );
}

/** Times and hashes differ whenever anything is delayed. */
function keyOf({ label, head, details, sort }: Fact): string {
  const telling = details.filter(
    ({ name, before }) => !/Us$|hash|checksum/i.test(name) && (before !== null || sort === "event"),
  );
  return JSON.stringify([label, sort === "notice" ? "" : head, telling.map(({ name, value }) => [name, value])]);
}

function unmatched(own: readonly Step[], other: readonly Step[], keysOf: (step: Step) => readonly string[]): Step[] {
  const left = new Map<string, number>();
  const keys = (step: Step): readonly string[] => keysOf(step).map((key) => `${step.host} ${key}`);
  for (const key of other.flatMap(keys)) left.set(key, (left.get(key) ?? 0) + 1);
  const isMissing = (key: string): boolean => {
    const count = left.get(key) ?? 0;
    left.set(key, count - 1);
    return count <= 0;
  };
  return own.filter((step) => keys(step).filter(isMissing).length > 0);
}
