/** Renders the top of a run's page: the verdict, the links to related pages, the replay command and the run's size. */
import type { JSX } from "preact";
import { counted, grouped } from "../../../../runtime/text/numbers.ts";
import { Command } from "./command.tsx";
import type { RunModel } from "./model.ts";

export function Header({ model }: { readonly model: RunModel }): JSX.Element {
  const { page } = model;
  const { window, links, isShrunk, history } = page;
  const isSimulated = !page.isLive && !history;
  return (
    <header class="top">
      <h1>
        <span class={`verdict ${page.verdict}`}>{history ? page.properties[0]!.verdict : page.verdict}</span>{" "}
        {page.scenario}{" "}
        <small>
          {history ? `model ${history.model}` : `run ${page.seed}`}
          {isShrunk ? ", shrunk" : links?.shrunk !== undefined && ", before shrinking"}
        </small>
      </h1>
      <nav>
        {links?.campaign !== undefined && <a href={links.campaign}>Back to the campaign</a>}
        {links?.shrunk !== undefined && <a href={links.shrunk}>The shrunk run</a>}
        {links?.original !== undefined && <a href={links.original}>The run before shrinking</a>}
      </nav>
      <div class="facts">
        <details>
          <summary>
            {[
              history ? counted(page.events, "entry", "entries") : counted(page.events, "event"),
              ...(model.hasTimes ? [`${(page.virtualUs / 1e6).toFixed(2)} ${isSimulated ? "virtual s" : "s"}`] : []),
              counted(page.operations.length, "operation"),
              ...(page.faults.length === 0 && (page.messageFaults || history)
                ? []
                : [counted(page.faults.length, "fault")]),
              ...(page.messageFaults ? [page.messageFaults] : []),
              ...(isSimulated ? [`trace digest ${page.digest ?? "none"}`] : []),
            ].join(", ")}
          </summary>
          {page.verdict === "failed" && isSimulated && (
            <p>To stop in a debugger, add --break-at with an event's number to the command.</p>
          )}
          <p class="settings">
            {Object.entries(page.settings).map(([name, value]) => (
              <span key={name}>
                {name}=<b>{String(value)}</b>{" "}
              </span>
            ))}
          </p>
        </details>
        <Command text={page.replay} />
      </div>
      {window !== null && (
        <p>
          This page has {grouped(model.count)} of {grouped(window.records)} records, from{" "}
          {model.timeText(window.fromUs)} to {model.timeText(window.toUs)}. <code>report --around EVENT</code> writes a
          page for another part.
        </p>
      )}
      {page.isLive && (
        <p>
          This is a live run against real servers. It cannot be replayed exactly, and their messages are not recorded.
          Their logs are in <code>logs/</code>, next to this page.
        </p>
      )}
    </header>
  );
}
