/** The dashboard, for the command of that name and for `campaign --dashboard`. */
import * as path from "node:path";
import type { CampaignEvent } from "../campaign/campaign-options.ts";
import { addToCorpus, entryOf } from "../campaign/corpus/edit.ts";
import { keptLines } from "./report/corpus.ts";
import { Board, type Task } from "./report/dashboard/board.ts";
import type { Terminal } from "./report/reporters.ts";
import { UsageError } from "../runtime/command/errors.ts";

type OnEvent = (event: CampaignEvent) => void;

export class Dashboard {
  readonly #terminal: Terminal;
  readonly #view: Awaited<ReturnType<typeof view>>;
  readonly #closing: AbortController = new AbortController();
  #shown: Promise<void> = Promise.resolve();

  private constructor(terminal: Terminal, loaded: Awaited<ReturnType<typeof view>>) {
    this.#terminal = terminal;
    this.#view = loaded;
  }

  /** Throws UsageError without a terminal, and without ink. */
  static async load(terminal: Terminal): Promise<Dashboard> {
    if (process.stdin.isTTY !== true || process.stdout.isTTY !== true)
      throw new UsageError(
        "dashboard needs a terminal. In a script, read the campaign's report.json instead (docs/reference/store.md).",
      );
    // The library of colours that ink has does not know NO_COLOR.
    if (terminal.style.level === 0) process.env["FORCE_COLOR"] = "0";
    // Where these are set ink draws nothing but the last frame, also in a terminal.
    for (const name of ["CI", "CONTINUOUS_INTEGRATION"]) delete process.env[name];
    return new Dashboard(terminal, await view());
  }

  /** Settles when the reader has left. */
  show(folder: string): Promise<void> {
    const replay = ({ file, first }: Task): string =>
      this.#terminal.replayCommand(path.resolve(file), first.scenario, first.seed);
    return this.#view.showDashboard(new Board(folder), { keep: kept, replay }, this.#closing.signal);
  }

  /**
   * Shows a running campaign, which is interrupted when the reader leaves. Returns what takes its events: `report` gets
   * them once the screen is free again.
   */
  cover(folder: string, interrupt: () => void, report: OnEvent): OnEvent {
    let waiting: CampaignEvent[] | null = [];
    this.#shown = this.show(folder).then(() => {
      if (!this.#closing.signal.aborted) interrupt();
      for (const event of waiting ?? []) report(event);
      waiting = null;
    });
    return (event) => {
      if (waiting === null) report(event);
      else if (event.type === "notice" || event.type === "divergence") waiting.push(event);
    };
  }

  close(): Promise<void> {
    this.#closing.abort();
    return this.#shown;
  }
}

/** Throws PackageError without ink and React. */
function view(): Promise<typeof import("./report/dashboard/view.ts")> {
  return import("./report/dashboard/view.ts");
}

function kept({ file }: Task): string {
  try {
    return addToCorpus([entryOf(file).repro])
      .flatMap(keptLines)
      .join(" ");
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return error.message;
  }
}
