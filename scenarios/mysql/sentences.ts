/** Turns the observations of the MySQL manager and its servers into sentences for the explanation of a failure. */
import type { MysqlRecords, PoolRecord, RangeRecord, RequestRecord, Transaction } from "../../checkers/mysql/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";

type Marks = { readonly [mark in `mysql.${"fenced" | "superseded" | "diverged" | "cannot-follow"}`]: null };

export function mysqlSentences(): Sentences<MysqlRecords & Marks> {
  const last = new Map<string, string>();
  /**
   * Returns the sentence only if it differs from the last one about `subject`, because each record repeats the whole
   * state.
   */
  const ifChanged = (subject: string, text: string, ...about: string[]): Sentence[] => {
    const isNew = last.get(subject) !== text;
    last.set(subject, text);
    return isNew ? [{ text, about }] : [];
  };
  const ends = new Map<string, number>();
  const written = (verb: string, { gtid, writes }: Transaction, host: string): Sentence[] =>
    writes.map(([id, value]) => ({
      text: `${verb} id ${id} = ${value} as transaction ${gtid.sequence}`,
      about: [`id ${id}`, `"${id}"`, ...(value === null ? [] : [value]), host],
    }));
  const poolSentences = ({ name, state, range, primary, replicas, loss }: PoolRecord): Sentence[] => {
    const pool = `pool ${name}`;
    const lost = loss === null ? "" : `, and a possible loss on ${loss.server}`;
    return [
      ...ifChanged(
        pool,
        `records ${pool} as ${state} for ${idsText(range)}, with primary ${primary}${lost}`,
        pool,
        primary,
      ),
      ...replicas.flatMap(({ server, role, state }) =>
        ifChanged(`replica ${server}`, `records ${server} as ${state} ${role} replica of ${pool}`, pool, server),
      ),
    ];
  };
  let running: readonly string[] = [];
  return {
    "mysql.server": ({ isReadOnly, start, log }, host) => {
      const before = ends.get(host) ?? 0;
      const end = start + log.length;
      ends.set(host, end);
      const mode = ifChanged(host, isReadOnly ? "is read-only" : "takes writes", host);
      return [
        ...mode.map(({ text, about }) => ({ text: `${text}, at transaction ${end}`, about })),
        ...(end < before ? [{ text: `goes back from transaction ${before} to ${end}`, about: [host] }] : []),
      ];
    },
    "mysql.logged": (transaction, host) => written("logs", transaction, host),
    "mysql.acknowledged": (transaction, host) => written("acknowledges", transaction, host),
    "mysql.stored": ({ pools, operations }) => {
      const before = running;
      const all = operations.map(({ request, choice, pools }) => ({
        text: `records the ${requestText(request)} as under way${choice?.doubts.map((doubt) => ` (${doubt})`).join("") ?? ""}`,
        about: pools.map((pool) => `pool ${pool}`),
      }));
      running = all.map(({ text }) => text);
      return [...all.filter(({ text }) => !before.includes(text)), ...pools.flatMap(poolSentences)];
    },
    "mysql.reported": ({ request, primary }) => ({
      text: `reports the ${requestText(request)} as complete${primary === null ? "" : `, with primary ${primary}`}`,
      about: [`pool ${request.pool}`, primary ?? []].flat(),
    }),
    "mysql.published": ({ version, shards }) => ({
      text: `publishes configuration ${version}: ${shards.map((shard) => `${idsText(shard)} to ${shard.writer}`).join(", ")}`,
      about: [`configuration ${version}`, ...shards.map(({ writer }) => writer)],
    }),
    "mysql.fenced": () => "refuses a command of an earlier manager",
    "mysql.superseded": () => "finds that another manager has taken over its operation",
    "mysql.diverged": () => "finds that a rejoining server has diverged",
    "mysql.cannot-follow": () => "finds that a replica cannot follow the primary",
  };
}

function requestText({ kind, pool }: RequestRecord): string {
  return pool === undefined ? kind : `${kind} of pool ${pool}`;
}

function idsText({ min, max }: RangeRecord): string {
  return max === null ? `ids from ${min}` : `ids ${min}-${max}`;
}
