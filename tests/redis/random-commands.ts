/** A seed's commands, with the comparable part of each reply. */
import { Random } from "../../sim/random.ts";
import { comparable } from "./answers.ts";
import { drawCommand } from "./grammar.ts";
import type { Answer, Connection } from "./servers.ts";

/** Even seeds speak RESP3. One step in twenty is a transaction. */
export async function playSeed(connection: Connection, seed: number, count: number): Promise<Answer[]> {
  const random = new Random(String(seed), "commands");
  const answers: Answer[] = [];
  await connection.ask("hello", seed % 2 === 0 ? "3" : "2");
  while (answers.length < count) {
    const isTransaction = random.chance(50_000);
    const queued: string[][] = [[]];
    if (isTransaction) await connection.ask("multi");
    for (let i = 0; i < (isTransaction ? 3 : 1); i++) {
      const words = drawCommand(random);
      const answer = await connection.ask(...words);
      if (answer === "+QUEUED") queued.push(words);
      answers.push([words.join(" "), comparable(words, answer)]);
    }
    if (!isTransaction) continue;
    const results = await connection.ask("exec");
    answers.push([
      queued,
      typeof results === "string" ? results : results.map((each, i) => comparable(queued[i]!, each)),
    ]);
  }
  return answers;
}
