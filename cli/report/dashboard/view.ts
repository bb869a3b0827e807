/** Renders the dashboard with Ink, using the lines from layout.ts, and handles key presses. */
import type { ReactNode } from "react";
import { importPackage } from "../../../runtime/packages/packages.ts";
import type { Board, CampaignRow, FailureRow } from "./board.ts";
import { headLines, itemsOf, type Line, failureRowLines, failureRowsOf, treeLines, windowed } from "./layout.ts";
import { findDashboardPackages } from "./packages.ts";
import { printable } from "../../../runtime/text/printable.ts";

const { ink, react } = findDashboardPackages();
const { Box, render, Text, useApp, useInput, useStdout } = await importPackage<typeof import("ink")>(ink);
const { createElement: element, useEffect, useState } = await importPackage<typeof import("react")>(react);

export type DashboardActions = {
  /** Adds the failure to the corpus, and returns the message to display. */
  readonly keep: (failure: FailureRow) => string;
  /** Returns the command that replays the failure. */
  readonly replay: (failure: FailureRow) => string;
};

const KEYS = "arrows: move   tab: switch pane   k: add failure to corpus   q: quit";
const REFRESH_MS = 1_000;
const FOOTER_LINES_MIN = 2;
const OTHER_SCREEN = { enter: "\u001b[?1049h\u001b[H", leave: "\u001b[?1049l" };

/**
 * Shows the dashboard on the terminal's alternate screen. Settles, with the screen restored, when the user quits or
 * `signal` is aborted.
 */
export async function showDashboard(board: Board, actions: DashboardActions, signal?: AbortSignal): Promise<void> {
  const restore = (): void => void process.stdout.write(OTHER_SCREEN.leave);
  process.stdout.write(OTHER_SCREEN.enter);
  process.once("exit", restore);
  const app = render(element(Dashboard, { board, actions }));
  signal?.addEventListener("abort", () => app.unmount());
  try {
    await app.waitUntilExit();
  } finally {
    process.off("exit", restore);
    restore();
  }
}

function Dashboard({ board, actions }: { readonly board: Board; readonly actions: DashboardActions }): ReactNode {
  const { exit } = useApp();
  const [width, height] = useSize();
  const { campaigns, error, refresh } = useCampaigns(board);
  const [selected, setSelected] = useState<string | null>(null);
  /** The index of the selected failure, or -1 while the tree of campaigns has the focus. */
  const [at, setAt] = useState(-1);
  const [message, setMessage] = useState("");
  const items = itemsOf(campaigns, selected);
  const item = items.find(({ id }) => id === selected) ?? items[0];
  const failureRows = item === undefined ? [] : failureRowsOf(item);
  const failure = failureRows[at];

  useInput((input, key) => {
    const step = key.downArrow ? 1 : key.upArrow ? -1 : 0;
    if (input === "q" || key.escape) exit();
    else if (key.tab) setAt(at < 0 && failureRows.length > 0 ? 0 : -1);
    else if (step !== 0 && at >= 0) setAt(Math.min(failureRows.length - 1, Math.max(0, at + step)));
    else if (step !== 0 && item !== undefined) setSelected(items[items.indexOf(item) + step]?.id ?? item.id);
    else if (input === "k" && failure !== undefined) {
      setMessage(actions.keep(failure));
      refresh();
      return;
    }
    setMessage("");
  });

  const left = Math.min(46, Math.floor(width * 0.42));
  const right = width - left - 2;
  const head = item === undefined ? [] : headLines(item, right);
  const failures = failureRowLines(failureRows, at, right);
  const footer =
    error ?? (message || (failure === undefined ? (item?.campaign.damage ?? "") : actions.replay(failure)));
  // Make the footer tall enough to show a whole command, so that the user can copy it. The extra line allows for word
  // wrapping.
  const footerLines = Math.max(FOOTER_LINES_MIN, Math.ceil(footer.length / width) + 1);
  const room = Math.max(1, height - 2 - footerLines);
  return element(
    Box,
    { flexDirection: "column", height: height - 1 },
    element(
      Box,
      { height: room, gap: 2 },
      column(left, windowed(treeLines(items, at < 0 ? item : undefined, left), room)),
      column(right, [...head, { text: "" }, ...windowed(failures, room - head.length - 1)]),
    ),
    element(Box, { height: footerLines }, element(Text, null, printable(footer))),
    element(Text, { dimColor: true, wrap: "truncate" }, campaigns.length === 0 ? "no campaigns yet   q: quit" : KEYS),
  );
}

function column(width: number, lines: readonly Line[]): ReactNode {
  const texts = lines.map(({ text, color, isSelected = false }, i) =>
    element(
      Text,
      { key: i, inverse: isSelected, wrap: "truncate", ...(color === undefined ? {} : { color }) },
      text || " ",
    ),
  );
  return element(Box, { flexDirection: "column", width }, ...texts);
}

function useSize(): readonly [width: number, height: number] {
  const { stdout } = useStdout();
  const [size, setSize] = useState([stdout.columns, stdout.rows] as const);
  useEffect(() => {
    const onResize = (): void => setSize([stdout.columns, stdout.rows]);
    stdout.on("resize", onResize);
    return () => void stdout.off("resize", onResize);
  }, [stdout]);
  return size;
}

type Campaigns = { readonly campaigns: readonly CampaignRow[]; readonly error: string | null };

/** A React hook that reloads the campaigns every second, or less often if loading is slow. */
function useCampaigns(board: Board): Campaigns & { readonly refresh: () => void } {
  const [found, setFound] = useState(() => campaignsOf(board));
  useEffect(() => {
    let timer: NodeJS.Timeout;
    const again = (): void => {
      const startMs = performance.now();
      setFound(campaignsOf(board));
      timer = setTimeout(again, Math.max(REFRESH_MS, 10 * (performance.now() - startMs)));
    };
    timer = setTimeout(again, REFRESH_MS);
    return () => clearTimeout(timer);
  }, [board]);
  return { ...found, refresh: () => setFound(campaignsOf(board)) };
}

/** Loads the campaigns. If that fails, returns no campaigns and the error message to display. */
function campaignsOf(board: Board): Campaigns {
  try {
    return { campaigns: board.campaigns(), error: null };
  } catch (error) {
    return { campaigns: [], error: (error as Error).message };
  }
}
