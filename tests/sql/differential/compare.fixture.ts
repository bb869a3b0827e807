/** Runs generated statements on Postgres and on Seedbed, and collects the differences. */
import { isDeepStrictEqual } from "node:util";
import type { Statement } from "./draft.fixture.ts";
import { connect, type Outcome } from "./outcomes.fixture.ts";
import { statements } from "./statements.fixture.ts";

export type Compared = {
  readonly index: number;
  readonly statement: Statement;
  readonly postgres: Outcome;
  readonly seedbed: Outcome;
};

export function isDifferent({ postgres, seedbed }: Compared): boolean {
  return !isDeepStrictEqual({ ...postgres, message: "" }, { ...seedbed, message: "" });
}

/** Both databases must be empty. */
export async function compare(
  urls: { postgres: string; seedbed: string },
  seed: string,
  count: number,
): Promise<Compared[]> {
  const connections = await Promise.all([urls.postgres, urls.seedbed, urls.postgres].map(connect));
  const [reference, ours, encoder] = connections;
  const stream = statements(seed);
  const all: Compared[] = [];
  try {
    for (let index = 0; index < count; index++) {
      const statement = stream.next(all.at(-1)?.postgres).value;
      const values = [];
      for (const parameter of statement.parameters) values.push(await encoder.valueOf(parameter));
      const [postgres, seedbed] = await Promise.all([reference.run(statement, values), ours.run(statement, values)]);
      all.push({ index, statement, postgres, seedbed });
    }
  } finally {
    await Promise.all(connections.map((connection) => connection.end()));
  }
  return all;
}
