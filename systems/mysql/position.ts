/** Global transaction ids, and positions in a binary log. */

/**
 * A global transaction id. In MariaDB, it names the last transaction of a domain. In MySQL, it is the interval `first`
 * to `sequence` of the transactions of the server `uuid`, which may end in a tag; `domain` and `server` are then 0.
 */
export type Gtid = {
  readonly domain: number;
  readonly server: number;
  readonly sequence: number;
  readonly uuid?: string;
  readonly first?: number;
};

/**
 * A replication position. In MariaDB, the last transaction of each domain; in MySQL, a GTID set of disjoint intervals.
 */
export type Position = readonly Gtid[];

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}(?=:)/i;

/** Reads MariaDB's "0-1-17,1-2-4" or MySQL's "<uuid>:1-17:20,<uuid>:tag:1-4". Throws RangeError for other text. */
export function parsePosition(text: string): Position {
  if (text.trim() === "") return [];
  const parts = text.split(",").map((part) => part.trim());
  if (UUID.test(parts[0]!)) return unite(parts.flatMap(intervalsOf));
  return parts.map((part) => {
    const [domain, server, sequence] = (/^(\d+)-(\d+)-(\d+)$/.exec(part) ?? []).slice(1).map(Number);
    if (!Number.isSafeInteger(sequence)) throw malformed(part);
    return { domain: domain!, server: server!, sequence: sequence! };
  });
}

function malformed(text: string): RangeError {
  return new RangeError(`${JSON.stringify(text)} is not a transaction id.`);
}

function intervalsOf(text: string): Gtid[] {
  if (!UUID.test(text) || !/:\d[^:]*$/.test(text)) throw malformed(text);
  const [origin, ...words] = text.toLowerCase().split(":");
  let uuid = origin!;
  return words.flatMap((word) => {
    if (/^[a-z_]\w*$/.test(word)) {
      uuid = `${origin}:${word}`;
      return [];
    }
    const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(word) ?? [];
    const first = Number(from);
    const sequence = Number(to);
    if (!(Number.isSafeInteger(sequence) && first >= 1 && first <= sequence)) throw malformed(text);
    return [{ domain: 0, server: 0, sequence, uuid, first }];
  });
}

/** The union of intervals of MySQL's transactions, sorted. */
export function unite(intervals: readonly Gtid[]): Position {
  const united: Gtid[] = [];
  const byStart = (a: Gtid, b: Gtid): number => (a.uuid === b.uuid ? a.first! - b.first! : a.uuid! < b.uuid! ? -1 : 1);
  for (const next of [...intervals].sort(byStart)) {
    const last = united.at(-1);
    if (last === undefined || last.uuid !== next.uuid || last.sequence + 1 < next.first!) united.push(next);
    else united[united.length - 1] = { ...last, sequence: Math.max(last.sequence, next.sequence) };
  }
  return united;
}

export function formatPosition(position: Position): string {
  const texts = position.map(({ domain, server, sequence, uuid, first }) =>
    uuid === undefined ? `${domain}-${server}-${sequence}` : `${uuid}:${first}-${sequence}`,
  );
  return texts.join(",");
}

/**
 * True if `position` is at or after `target`. On MariaDB, the result is meaningful only if the two have not diverged.
 */
export function hasReached(position: Position, target: Position): boolean {
  const covers = (at: Gtid, goal: Gtid): boolean =>
    at.domain === goal.domain &&
    at.uuid === goal.uuid &&
    (at.first ?? 1) <= (goal.first ?? 1) &&
    at.sequence >= goal.sequence;
  return target.every((goal) => position.some((at) => covers(at, goal)));
}

/** True if a server whose GTID state is `history` has logged the last transactions of `position`. */
export function isInHistory(position: Position, history: readonly Gtid[]): boolean {
  return position.every((last) =>
    hasReached(
      history.filter(({ server }) => server === last.server),
      [last],
    ),
  );
}
