/**
 * Renders the findings of a service's episodes. The messages of the two concurrent requests appear in two columns, in
 * the order in which they were sent.
 */
import type { JSX } from "preact";
import type { PageEpisodes } from "../page-data.ts";
import { Command } from "./command.tsx";

type Finding = PageEpisodes["findings"][number];

export function EpisodesView({ episodes }: { readonly episodes: PageEpisodes }): JSX.Element {
  const { scenario, coverage, findings } = episodes;
  return (
    <>
      <p>
        {scenario}: {coverage}
      </p>
      {findings.length > 1 && (
        <ol>
          {findings.map(({ accept, title }) => (
            <li key={accept}>
              <a href={`#${anchorOf(accept)}`}>{title}</a>
            </li>
          ))}
        </ol>
      )}
      {findings.map((finding) => (
        <FindingView key={finding.accept} finding={finding} />
      ))}
    </>
  );
}

function anchorOf(accept: string): string {
  return accept.replace(/\W+/g, "-");
}

function FindingView({ finding }: { readonly finding: Finding }): JSX.Element {
  const { check, title, before, requests, steps, rows, remedy, accept, also = [], replay } = finding;
  const entries = new Set([finding, ...also].map((each) => JSON.stringify(each.accept)));
  const columnOf = (who: string | undefined): string =>
    who === undefined ? "remark" : requests.length === 1 ? "wide" : who === "A" ? "a" : "b";
  return (
    <section class="broken finding" id={anchorOf(accept)}>
      <h2>
        {title} <small>{check}</small>
      </h2>
      {before !== undefined && <pre>{["After these requests:", ...before].join("\n")}</pre>}
      <div class="lanes">
        {requests.map(({ text, response }, i) => (
          <div key={"AB"[i]} class={`request ${columnOf("AB"[i])}`}>
            <b>{"AB"[i]}</b> {text}
            <small>{response}</small>
          </div>
        ))}
        {[...steps.entries()].map(([i, { who, text, reply, site }]) => (
          <div key={i} class={columnOf(who)} style={{ gridRow: i + 2 }}>
            {site !== undefined && <span class="site">{site}</span>}
            {text}
            {reply !== undefined && <small class={reply.startsWith("ERROR") ? "error" : ""}>{reply}</small>}
          </div>
        ))}
      </div>
      <div class="outcomes">
        {rows.map(({ label, lines }) => (
          <div key={label}>
            <h3>{label}</h3>
            <pre>{lines.join("\n")}</pre>
          </div>
        ))}
      </div>
      {also.map((each) => (
        <p key={each.title + each.accept}>
          <b>Also:</b> {each.title}
        </p>
      ))}
      <p>
        <b>Remedy:</b> {remedy}
      </p>
      <p class="hint">
        Or accept it in the scenario: <Command text={`accept: [${[...entries].join(", ")}]`} />
      </p>
      {replay !== null && (
        <p class="hint">
          Replay: <Command text={replay} />
        </p>
      )}
    </section>
  );
}
