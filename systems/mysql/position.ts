/** MariaDB's global transaction ids, and positions in a binary log. */
export type Gtid = { readonly domain: number; readonly server: number; readonly sequence: number };

/** The last transaction of each domain. */
export type Position = readonly Gtid[];

/** Reads a list such as "0-1-17,1-2-4". Throws RangeError for other text. */
export function parsePosition(text: string): Position {
  if (text.trim() === "") return [];
  return text.split(",").map((part) => {
    const [domain, server, sequence] = (/^(\d+)-(\d+)-(\d+)$/.exec(part.trim()) ?? []).slice(1).map(Number);
    if (!Number.isSafeInteger(sequence)) throw new RangeError(`${JSON.stringify(part)} is not a transaction id.`);
    return { domain: domain!, server: server!, sequence: sequence! };
  });
}

export function formatPosition(position: Position): string {
  return position.map(({ domain, server, sequence }) => `${domain}-${server}-${sequence}`).join(",");
}

/** Whether `position` is at least as far as `target`. This compares positions of one history only. */
export function hasReached(position: Position, target: Position): boolean {
  return target.every((goal) => position.some((at) => at.domain === goal.domain && at.sequence >= goal.sequence));
}

/** Whether a server with this history has seen the transactions at which `position` ends. */
export function isInHistory(position: Position, history: readonly Gtid[]): boolean {
  return position.every((last) =>
    hasReached(
      history.filter(({ server }) => server === last.server),
      [last],
    ),
  );
}
