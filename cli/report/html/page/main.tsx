/**
 * Reads the data that the file carries, and shows the page that it is for. A run is shown before the texts of its
 * records are read; those around the selected record come first.
 */
import { render } from "preact";
import type { PageData, RunPage } from "../page-data.ts";
import { CampaignView } from "./campaign-view.tsx";
import { RunModel } from "./model.ts";
import { RunView } from "./run-view.tsx";
import { firstSelection } from "./selection.ts";

function textIn(id: string): string {
  return document.getElementById(id)!.textContent!.trim();
}

function unpack(base64: string): Promise<string> {
  const stream = new Blob([bytesOf(base64)]).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream).text();
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

async function showRun(page: RunPage): Promise<void> {
  document.title = `${page.scenario} ${page.seed}: ${page.verdict}`;
  const model = new RunModel(page);
  const show = (read: number): void => render(<RunView model={model} read={read} />, root);
  show(0);
  const slices = textIn("texts").split("\n");
  model.texts.want(firstSelection(model) ?? 0);
  let read = 0;
  for (let next = model.texts.next; next !== null; next = model.texts.next) {
    model.texts.add(next, await unpack(slices[next]!));
    // Only what the reader waits for is worth another picture.
    if (next === model.texts.wanted) show(++read);
    // A frame, and what the reader does, comes between two slices.
    await new Promise((resolve) => setTimeout(resolve));
  }
  show(++read);
  document.documentElement.dataset["read"] = "all";
}

const root = document.getElementById("page")!;
unpack(textIn("data"))
  .then((text) => {
    const data = JSON.parse(text) as PageData;
    root.textContent = "";
    if (data.page === "run") return showRun(data);
    document.title = `Campaign: ${data.verdict}`;
    render(<CampaignView page={data} />, root);
    return undefined;
  })
  .catch((error: unknown) => {
    root.textContent = `This report cannot be read: ${String(error)}. The file may be truncated.`;
  });
