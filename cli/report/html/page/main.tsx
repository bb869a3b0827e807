/**
 * The entry point of the HTML report in the browser. It unpacks the embedded data and renders the run or campaign. A
 * run is rendered before its records' data is unpacked, which starts around the selected record.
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
  document.title = page.history
    ? `${page.scenario}: ${page.properties[0]!.verdict}`
    : `${page.scenario} ${page.seed}: ${page.verdict}`;
  const model = new RunModel(page);
  const show = (read: number): void => render(<RunView model={model} read={read} />, root);
  show(0);
  const slices = textIn("texts").split("\n");
  model.texts.want(firstSelection(model, location.hash) ?? 0);
  let read = 0;
  for (let next = model.texts.next; next !== null; next = model.texts.next) {
    model.texts.add(next, await unpack(slices[next]!));
    // Render again only when the slice with the selected record has been unpacked.
    if (next === model.texts.wanted) show(++read);
    // Yield between slices, so that the browser can draw a frame and handle input.
    await new Promise((resolve) => setTimeout(resolve));
  }
  show(++read);
  document.documentElement.dataset["read"] = "all";
}

document.documentElement.dataset["read"] = "some";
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
