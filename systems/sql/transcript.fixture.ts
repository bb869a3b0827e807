/** Replays testdata/tables.txt, which holds statements and Postgres's answers. */
import * as fs from "node:fs";
import { fileURLToPath } from "node:url";

export type Answer = { readonly tag: string; readonly rows: readonly (readonly (string | null)[])[] };
export type Failure = {
  readonly [Field in "code" | "message" | "detail" | "table" | "column" | "constraint"]?: string;
};

export const TRANSCRIPT: string = fileURLToPath(new URL("testdata/tables.txt", import.meta.url));
export const RECORDED: string = fs.readFileSync(TRANSCRIPT, "utf8");

/** The file, with the answers that `run` gives. */
export async function replay(run: (statement: string) => Promise<Answer | Failure>): Promise<string> {
  const lines: string[] = [];
  for (const line of RECORDED.split("\n")) {
    if (line.startsWith(" ")) continue;
    lines.push(line);
    if (line !== "" && !line.startsWith("--")) lines.push(...linesOf(await run(line)).map((text) => `  ${text}`));
  }
  return lines.join("\n");
}

function linesOf(outcome: Answer | Failure): string[] {
  if ("tag" in outcome)
    return [outcome.tag, ...outcome.rows.map((row) => row.map((text) => text ?? "null").join(" | "))];
  const { code, message, detail, table, column, constraint } = outcome;
  // Applications read the fields of integrity violations.
  const fields = code!.startsWith("23") ? [[table, column, constraint].filter(Boolean).join(", "), detail ?? []] : [];
  return [`${code} ${message}`, ...fields.flat()];
}
