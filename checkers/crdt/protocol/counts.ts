/** Version vectors for the protocol monitor. They share no code with the library's `Clock`, which is under test. */
export type Counts = { readonly entries: readonly { readonly actor: string; readonly counter: number }[] };

export const NONE: Counts = { entries: [] };

export function countOf({ entries }: Counts, actor: string): number {
  for (let i = 0; i < entries.length; i++) if (entries[i]!.actor === actor) return entries[i]!.counter;
  return 0;
}

export function covers(whole: Counts, part: Counts): boolean {
  for (const { actor, counter } of part.entries) if (counter > countOf(whole, actor)) return false;
  return true;
}

export function isSame(a: Counts, b: Counts): boolean {
  const mine = a.entries;
  const theirs = b.entries;
  if (mine.length !== theirs.length) return false;
  for (let i = 0; i < mine.length; i++) {
    const entry = mine[i]!;
    if (entry !== theirs[i] && entry.counter !== countOf(b, entry.actor)) return false;
  }
  return true;
}

export function raised(counts: Counts, actor: string, counter: number): Counts {
  if (counter <= countOf(counts, actor)) return counts;
  return { entries: [...counts.entries.filter((entry) => entry.actor !== actor), { actor, counter }] };
}

export function joined(a: Counts, b: Counts): Counts {
  return b.entries.reduce((all, { actor, counter }) => raised(all, actor, counter), a);
}

/**
 * Returns an update's id as "key|actor/sequence". The prefix is omitted for the key "", which a replica of a single
 * object uses.
 */
export function nameOf(key: string, actor: string, sequence: number): string {
  return `${key === "" ? "" : `${key}|`}${actor}/${sequence}`;
}

/** Returns the id of each actor's first update that is in `all` but not in `have`. */
export function firstMissing(have: Counts, all: Counts, key = ""): string[] {
  const missing = all.entries.filter(({ actor, counter }) => countOf(have, actor) < counter);
  return missing.map(({ actor }) => nameOf(key, actor, countOf(have, actor) + 1));
}

/**
 * Returns `counts` with the actor's counter set to infinity, so that a comparison never finds an update of that actor
 * missing.
 */
export function ignoring(counts: Counts, actor: string): Counts {
  return raised(counts, actor, Number.POSITIVE_INFINITY);
}

export function textOf({ entries }: Counts): string {
  const names = entries.map(({ actor, counter }) => `${actor}/${counter > 1 ? "1-" : ""}${counter}`);
  return `{${names.sort((a, b) => (a < b ? -1 : 1)).join(" ")}}`;
}
