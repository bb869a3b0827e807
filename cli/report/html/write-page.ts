/**
 * Formats an HTML report as one self-contained file with its style, code and data. It loads nothing, and works without
 * a server.
 */
import { gzipSync } from "node:zlib";
import { pageBundle } from "./bundle.ts";
import type { PageData } from "./page-data.ts";

export type PageDocument = {
  readonly page: PageData;
  /**
   * The slices with the data of a run's trace records (see texts.ts). The page unpacks them after it has first
   * rendered.
   */
  readonly texts?: readonly string[];
};

/**
 * A script that shows an error message if the HTML file is truncated. The page's main script comes last in the file and
 * sets `data-read` when it starts, so that attribute is missing after any truncation.
 */
const IF_TRUNCATED = `addEventListener("load", () => {
  if (document.documentElement.dataset.read === undefined)
    document.getElementById("page").textContent = "This report cannot be read, because its file is truncated. Copy it again, or write it again with seedbed report.";
});`;

export async function formatPage({ page, texts = [] }: PageDocument): Promise<string> {
  const { script, style } = await pageBundle();
  return [
    "<!doctype html>",
    '<html lang="en">',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    "<title>Seedbed</title>",
    '<div id="page">Reading the report … <noscript>It needs JavaScript.</noscript></div>',
    `<script>${IF_TRUNCATED}</script>`,
    `<style>${style.replaceAll("</style", "<\\/style")}</style>`,
    `<script type="application/octet-stream" id="data">${pack(JSON.stringify(page))}</script>`,
    `<script type="application/octet-stream" id="texts">${texts.map(pack).join("\n")}</script>`,
    `<script>${script.replaceAll("</script", "<\\/script")}</script>`,
    "</html>",
    "",
  ].join("\n");
}

/**
 * Compresses text and encodes it as Base64, so that no key, value or log line can close the enclosing script element.
 */
function pack(text: string): string {
  return gzipSync(text, { level: 6 }).toString("base64");
}
