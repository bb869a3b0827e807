/** Sends a statement through `pg` and reduces the answer to what is compared. */
import { createRequire } from "node:module";
import type { Parameter, Statement } from "./draft.fixture.ts";

export type Outcome = {
  readonly tag?: string;
  /** Name, type OID and type modifier. */
  readonly columns?: readonly string[];
  readonly rows?: readonly (readonly (string | null)[])[];
  /** The SQLSTATE, and the constraint, schema, table and column that the error names. */
  readonly error?: string;
  /** Shown, but not compared. */
  readonly message?: string;
};

export type Connection = {
  run(statement: Statement, values: readonly unknown[]): Promise<Outcome>;
  /** A parameter as `pg` takes it. This server computes the binary form. */
  valueOf(parameter: Parameter): Promise<string | Buffer | null>;
  end(): Promise<void>;
};

export async function connect(url: string): Promise<Connection> {
  const { Client, DatabaseError } = createRequire(import.meta.url)("pg");
  const client = new Client({ connectionString: url, types: { getTypeParser: () => String } });
  await client.connect();
  let tag = "";
  client.connection.on("commandComplete", ({ text }) => (tag = text));
  const binaries = new Map<string, Buffer>();
  return {
    async run({ text, isOrdered, hasBinaryResults }, values) {
      try {
        const { fields, rows } = await client.query({ text, values, rowMode: "array", binary: hasBinaryResults });
        const columns = fields.map((field) => `${field.name} ${field.dataTypeID} ${field.dataTypeModifier}`);
        const lines = rows.map((row) => JSON.stringify(row));
        return { tag, columns, rows: isOrdered ? rows : lines.sort().map((line) => JSON.parse(line)) };
      } catch (error) {
        if (!(error instanceof DatabaseError)) throw error;
        const fields = [error.code, error.constraint, error.schema, error.table, error.column];
        return { error: fields.filter((field) => field !== undefined).join(" "), message: error.message };
      }
    },
    async valueOf({ type, text, isBinary }) {
      if (!isBinary || text === null) return text;
      const key = `${type} ${text}`;
      if (!binaries.has(key)) {
        const { rows: functions } = await client.query("SELECT typsend FROM pg_type WHERE typname = $1", [type]);
        const { rows } = await client.query(`SELECT encode(${functions[0].typsend}($1::${type}), 'hex') AS hex`, [
          text,
        ]);
        binaries.set(key, Buffer.from(rows[0].hex, "hex"));
      }
      return binaries.get(key)!;
    },
    end: () => client.end(),
  };
}
