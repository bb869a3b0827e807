/** Checks the semilattice laws of a CRDT's join on states that a run has actually reached. */

export type Lattice = {
  /** Joins two encoded states. Throws for bytes that are not a valid state, which counts as a violation. */
  join(a: Uint8Array, b: Uint8Array): Uint8Array;
  /** Formats an encoded state. If given, the report of a broken law has one more line for each state involved. */
  readonly show?: (state: Uint8Array) => string;
};

/** Describes the first violation of idempotence, commutativity or associativity, or returns null. Takes cubic time. */
export function findBrokenLaw(lattice: Lattice, states: readonly Uint8Array[]): string | null {
  try {
    return tryLaws(lattice, states);
  } catch (error) {
    return `states that the run has reached cannot be joined: ${error instanceof Error ? error.message : String(error)}`;
  }
}

function tryLaws({ join, show }: Lattice, states: readonly Uint8Array[]): string | null {
  const report = (
    law: string,
    operands: readonly number[],
    results: { readonly [how: string]: Uint8Array },
  ): string => {
    const named = [...operands.map((i) => [`state ${i}`, states[i]!] as const), ...Object.entries(results)];
    return [law, ...(show === undefined ? [] : named.map(([name, state]) => `${name} is ${show(state)}`))].join("\n");
  };
  for (const [i, a] of states.entries()) {
    const itself = join(a, a);
    if (!isSame(itself, a))
      return report(`the join of state ${i} with itself is a different state`, [i], { [`join(${i}, ${i})`]: itself });
    for (const [j, b] of states.entries()) {
      const joined = join(a, b);
      const name = `join(${i}, ${j})`;
      if (i < j && !isSame(joined, join(b, a))) {
        const results = { [name]: joined, [`join(${j}, ${i})`]: join(b, a) };
        return report(`states ${i} and ${j} join to different states in different orders`, [i, j], results);
      }
      if (!isSame(join(joined, b), joined)) {
        const results = { [name]: joined, [`join(${name}, ${j})`]: join(joined, b) };
        return report(`joining state ${j} to ${i} twice differs from joining it once`, [i, j], results);
      }
      for (const [k, c] of states.entries()) {
        const left = join(joined, c);
        const right = join(a, join(b, c));
        if (isSame(left, right)) continue;
        const results = { [`join(${name}, ${k})`]: left, [`join(${i}, join(${j}, ${k}))`]: right };
        return report(`states ${i}, ${j} and ${k} join differently when grouped differently`, [i, j, k], results);
      }
    }
  }
  return null;
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
