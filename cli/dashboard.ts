/** Opens and closes the terminal dashboard, for `seedbed dashboard` and `campaign --dashboard`. */
import * as path from "node:path";
import type { CampaignEvent } from "../campaign/campaign-options.ts";
import { addToCorpus, entryOf } from "../campaign/corpus/edit.ts";
import { keptLines } from "./report/corpus.ts";
import { Board, type FailureRow } from "./report/dashboard/board.ts";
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

  /**
   * Loads the dashboard's view. Throws UsageError if there is no terminal, or if the `ink` package is not installed.
   */
  static async load(terminal: Terminal): Promise<Dashboard> {
    if (process.stdin.isTTY !== true || process.stdout.isTTY !== true)
      throw new UsageError(
        "dashboard needs a terminal. In a script, read the campaign's report.json instead (docs/reference/store.md).",
      );
    // Ink's colour library ignores NO_COLOR, but honours FORCE_COLOR=0.
    if (terminal.style.level === 0) process.env["FORCE_COLOR"] = "0";
    // If either of these variables is set, Ink draws only the last frame, even in a terminal.
    for (const name of ["CI", "CONTINUOUS_INTEGRATION"]) delete process.env[name];
    return new Dashboard(terminal, await view());
  }

  /** Shows the campaigns in `folder`. Settles when the user quits the dashboard or `close` is called. */
  show(folder: string): Promise<void> {
    const replay = ({ file, first }: FailureRow): string =>
      this.#terminal.replayCommand(path.resolve(file), first.scenario, first.seed);
    return this.#view.showDashboard(new Board(folder), { keep: kept, replay }, this.#closing.signal);
  }

  /**
   * Shows a running campaign, and calls `interrupt` if the user quits. Returns the handler for the campaign's events.
   * While the dashboard is open, that handler buffers notices and divergences and drops other events; afterwards it
   * passes events to `report`.
   */
  showRunning(folder: string, interrupt: () => void, report: OnEvent): OnEvent {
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

/** Imports the dashboard's view. Rejects with PackageError if Ink or React is not installed. */
function view(): Promise<typeof import("./report/dashboard/view.ts")> {
  return import("./report/dashboard/view.ts");
}

function kept({ file }: FailureRow): string {
  try {
    return addToCorpus([entryOf(file).repro])
      .flatMap(keptLines)
      .join(" ");
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return error.message;
  }
}
