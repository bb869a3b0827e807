/**
 * One self-contained file: style, code and data inside, nothing loaded from anywhere. It works from a folder without a
 * server.
 */
import { gzipSync } from "node:zlib";
import { pageBundle } from "./bundle.ts";
import type { PageData } from "./page-data.ts";

export type PageDocument = {
  readonly page: PageData;
  /** What belongs to the records of a run (texts.ts): read after the run is shown. */
  readonly texts?: readonly string[];
};

export async function formatPage({ page, texts = [] }: PageDocument): Promise<string> {
  const { script, style } = await pageBundle();
  return [
    "<!doctype html>",
    '<html lang="en">',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    "<title>Seedbed</title>",
    `<style>${style.replaceAll("</style", "<\\/style")}</style>`,
    '<div id="page">Reading the run …</div>',
    `<script type="application/octet-stream" id="data">${pack(JSON.stringify(page))}</script>`,
    `<script type="application/octet-stream" id="texts">${texts.map(pack).join("\n")}</script>`,
    `<script>${script.replaceAll("</script", "<\\/script")}</script>`,
    "</html>",
    "",
  ].join("\n");
}

/** Base64 holds no character that could end the element, whatever stands in keys, values and log lines. */
function pack(text: string): string {
  return gzipSync(text, { level: 6 }).toString("base64");
}
