/** What is compared of replies and of the data: everything but what Redis leaves open. */
import type { Answer, Connection } from "./servers.ts";

const UNORDERED = /^(?:keys|[sz]?scan|smembers|sunion|sinter|sdiff|spop|srandmember|hrandfield|zrandmember)$/;

function sorted(answer: Answer): Answer {
  return typeof answer === "string" ? answer : answer.map(sorted).sort((a, b) => (String(a) < String(b) ? -1 : 1));
}

/** Without the order of hash tables, random choices and the present time. */
export function comparable([name, ...args]: readonly string[], answer: Answer): Answer {
  if (UNORDERED.test(name!)) return sorted(answer);
  if (typeof answer !== "string") {
    const hasIdleTimes = name === "xpending" && args.length > 2;
    return hasIdleTimes ? answer.map((row) => (typeof row === "string" ? row : row.with(3, "idle"))) : answer;
  }
  if (name === "randomkey") return answer[0]!;
  // Relative times in the commands are days; the set ones lie in the year 2100 and are compared exactly.
  const isRelative = /^p?ttl$/.test(name!) || (/^p?expiretime$/.test(name!) && !answer.startsWith(":41024"));
  return isRelative && /^:\d/.test(answer) ? `${answer.length - 1} digits` : answer;
}

/** Sorts the fields of BullMQ's jobs in a line of JSON, because a hash with a long value has no order. */
export function withSortedJobs(line: string): string {
  const fieldsOf = (job: string[]) => job.flatMap((name, i) => (i % 2 === 1 ? [`${name} ${job[i + 1]}`] : []));
  return JSON.stringify(JSON.parse(line), (_, each) => (each.indexOf("$opts") > 0 ? sorted(fieldsOf(each)) : each));
}

const READS: { readonly [type: string]: readonly string[] } = {
  "+string": ["get"],
  "+hash": ["hgetall"],
  "+list": ["lrange 0 -1"],
  "+set": ["smembers"],
  "+zset": ["zrange 0 -1 withscores"],
  "+stream": ["xrange - +", "xpending g - + 1000", "xpending h - + 1000"],
};

/** All keys of the first two databases with their values and expiry times. */
export async function contentsOf(connection: Connection): Promise<Answer[]> {
  const contents: Answer[] = [];
  for (const database of ["1", "0"]) {
    await connection.ask("select", database);
    const keys = sorted((await connection.ask("keys", "*")).slice(1)) as string[];
    for (const key of keys.map((each) => each.slice(1)))
      for (const read of [...READS[String(await connection.ask("type", key))]!, "pexpiretime"]) {
        const words = read.split(" ").toSpliced(1, 0, key);
        contents.push([database, ...words, comparable(words, await connection.ask(...words))]);
      }
  }
  return contents;
}
