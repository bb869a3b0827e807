/** Finds the first difference in state between a failing run and the same run without a fault. */
import type { Fact } from "./facts.ts";
import type { Step } from "./steps.ts";

/**
 * The first step that only the failing run takes (`here`), and the first that only the run without the fault takes
 * (`there`). Null if there is none.
 */
export type Difference = { readonly here: Step | null; readonly there: Step | null };

/** An event that a host reports at least this often is routine. It is not compared, because any fault shifts it. */
const ROUTINE_MIN = 20;

/**
 * Returns the first steps in which two runs differ. Steps are compared by what they change, not by time, because a
 * fault delays many steps that still happen. The run `there` is compared only up to the time of the failure.
 */
export function firstDifference(
  here: readonly Step[],
  there: readonly Step[],
  clients: ReadonlySet<string | null>,
  fromUs: number,
  isSmall: boolean,
): Difference {
  const untilUs = here.at(-1)?.timeUs ?? 0;
  // Ignore the missing steps of hosts that the fault stopped, since those are expected.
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
  const isSignificant = (host: string, { sort, label, details, isInput }: Fact): boolean =>
    !isInput &&
    // Ignore changes to lists of objects, such as a table of peers, whose order of updates differs whenever a peer is
    // late.
    (sort !== "change" || details.some(({ value, isMinor }) => isMinor !== true && !value.startsWith("[{"))) &&
    // Ignore machine and disk events, which the description of the fault already covers.
    !/^(host|disk|nemesis)\./.test(label) &&
    sort !== "step" &&
    (sort !== "event" || (times.get(`${host} ${label}`) ?? 0) < ROUTINE_MIN);
  const inState = first(({ host, facts }) => facts.filter((fact) => isSignificant(host, fact)).map(keyOf));
  if (inState.here !== null || inState.there !== null || !isSmall) return inState;
  // If the state shows no difference, compare received messages. Only small runs do, because in a long run most
  // messages are routine.
  return first(({ received }) =>
    received === null || ["data", "udp"].includes(received.type) ? [] : [`${received.type} ${received.from}`],
  );
}

/**
 * Returns a key for comparing facts across runs. It omits times and hashes, which differ whenever anything is delayed.
 */
function keyOf({ label, head, details, sort }: Fact): string {
  const stable = details.filter(
    ({ name, before }) => !/Us$|hash|checksum/i.test(name) && (before !== null || sort === "event"),
  );
  return JSON.stringify([label, sort === "notice" ? "" : head, stable.map(({ name, value }) => [name, value])]);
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
