/** Manages the folder that stores the results of a `seedbed live` run. */
import { ignoreInGit } from "../../runtime/files/git-ignore.ts";
import * as fs from "node:fs";
import * as path from "node:path";
import type { HistoryEvent } from "../../checkers/history.ts";
import { eventWithoutSecrets, withoutSecrets } from "../../run/without-secrets.ts";
import { loadedSecrets } from "../../runtime/text/secrets.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { writeOut } from "../write-out.ts";

const RUNS = path.join(".seedbed", "live");

export class LiveFolder {
  readonly path: string;
  #eventsWritten = 0;

  /**
   * Creates the results folder. Throws UsageError if it is unusable or not empty: a live run cannot be reproduced, so
   * earlier results are never overwritten.
   */
  constructor(out: string | undefined, name: string) {
    const stamp = new Date().toISOString().replace(/[-:]|\..*/g, "");
    try {
      fs.mkdirSync(out ?? RUNS, { recursive: true });
      this.path = out ?? fs.mkdtempSync(path.join(RUNS, `${stamp}-${name}-`));
      if (fs.readdirSync(this.path).length === 0) {
        ignoreInGit(this.path);
        return;
      }
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw new UsageError(`${out ?? RUNS} cannot be used as a folder: ${code}. Choose another one with --out.`);
    }
    throw new UsageError(`--out: ${out} is not empty. Choose another folder.`);
  }

  file(name: string): string {
    return path.join(this.path, name);
  }

  writeJson(name: string, value: unknown): void {
    writeOut(this.file(name), `${JSON.stringify(value, null, 2)}\n`);
  }

  /** Appends to history.jsonl the history events that are new since the last call. */
  saveHistory(history: readonly HistoryEvent[]): void {
    const lines = history.slice(this.#eventsWritten).map((event) => `${JSON.stringify(eventWithoutSecrets(event))}\n`);
    fs.appendFileSync(this.file("history.jsonl"), lines.join(""));
    this.#eventsWritten += lines.length;
  }

  /**
   * Masks the declared secrets in the log files, which the nodes write directly. Call this after all nodes have exited.
   */
  maskLogs(): void {
    if (loadedSecrets.size === 0 || !fs.existsSync(this.file("logs"))) return;
    for (const name of fs.readdirSync(this.file("logs"))) {
      const file = this.file(path.join("logs", name));
      fs.writeFileSync(file, withoutSecrets(fs.readFileSync(file)));
    }
  }
}
