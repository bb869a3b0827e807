/** The emulator's failover against Debian's Redis and Sentinel: the same replies, closed connections and data. */
import { expect, test } from "vitest";
import { sweep } from "../sweep.ts";
import { contentsOf } from "./answers.ts";
import { emulatedPair, type How, type Pair, realPair } from "./pairs.ts";
import { playSeed } from "./random-commands.ts";
import { type Answer, Connection } from "./servers.ts";

const COMMANDS = 400;
const CASES = Array.from({ length: sweep(1, 10) }, (_, round) =>
  (["dies", "demoted", "renamed"] as const).map((how, i) => [how, 10 * (3 * round + i) + i] as const),
).flat();

/** The values of some names in a list of names and values. */
const facts = (answer: Answer, names: string): Answer[] =>
  names.split(" ").map((name) => answer[answer.indexOf(`$${name}`) + 1]!);

async function viewOf(sentinel: Connection): Promise<Answer[]> {
  return [
    await sentinel.ask("sentinel", "get-master-addr-by-name", "mymaster"),
    await sentinel.ask("sentinel", "sentinels", "mymaster"),
    await sentinel.ask("role"),
    await sentinel.ask("get", "k"),
    facts(await sentinel.ask("sentinel", "master", "mymaster"), "name ip port flags num-slaves quorum"),
    facts((await sentinel.ask("sentinel", "replicas", "mymaster"))[1]!, "name ip port"),
  ];
}

async function play(pair: Pair, how: How, seed: number): Promise<string[]> {
  const { host, ports } = pair;
  const connect = (port: number): Connection => new Connection({ host, port });
  const [client, blocked, queuing] = [1, 2, 3].map(() => connect(how === "renamed" ? ports.name : ports.first));
  const [sentinel, listener] = [connect(ports.sentinel), connect(ports.sentinel)];
  const answers: Answer[] = [...(await viewOf(sentinel)), await listener.ask("subscribe", "+switch-master")];
  answers.push(...(await playSeed(client!, seed, COMMANDS)), await client!.ask("wait", "1", "0"));
  answers.push(await queuing!.ask("multi"), await queuing!.ask("set", "queued", "1"));
  const ends = [blocked!, ...(how === "renamed" ? [] : [client!, queuing!])].map((each) => each.closed());
  for (const each of [sentinel, listener]) void each.closed();
  blocked!.send(["blpop", "nothing", "0"]);
  answers.push(await client!.ask("wait", "2", "20"));
  await pair.cut();
  answers.push(await client!.ask("set", "lost", "1"), await client!.ask("wait", "1", "20"));
  answers.push(await client!.ask("wait", "0", "0"), await client!.ask("wait", "1", "-1"));
  answers.push(...(await playSeed(client!, seed + 1, COMMANDS / 4)));
  await pair.failOver();
  answers.push(...(await Promise.all(ends)));
  if (how === "renamed") answers.push(await queuing!.ask("exec"));
  else answers.push(await listener.ask("ping"), ...(await viewOf(sentinel)));
  const [primary, replica] = [connect(ports.second), how === "renamed" ? client! : connect(ports.first)];
  answers.push(...(await contentsOf(primary)), ...(await playSeed(primary, seed + 2, COMMANDS)));
  answers.push(await primary.ask("wait", "1", "0"), await replica.ask("wait", "1", "0"));
  answers.push((await primary.ask("role"))[1]!, (await replica.ask("role")).slice(0, -1));
  answers.push(...(await playSeed(replica, seed + 3, COMMANDS)), ...(await contentsOf(replica)));
  for (const each of [primary, replica]) void each.closed();
  const masked = (text: string): string =>
    text.replaceAll(host, "HOST").replaceAll(`${ports.first}`, "FIRST").replaceAll(`${ports.second}`, "SECOND");
  return [...answers, "end"].map((answer) => masked(JSON.stringify(answer)));
}

test.each(CASES)("a primary that is lost as in %j, with the commands of seed %i", async (how, seed) => {
  const expected = await play(await realPair(how), how, seed);
  const found = await play(await emulatedPair(how), how, seed);
  expect(expected.join()).toContain("READONLY");
  for (const [i, line] of expected.entries()) expect(found[i]).toBe(line);
});
