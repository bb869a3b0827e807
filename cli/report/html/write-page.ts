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

/**
 * Compresses text and encodes it as Base64, so that no key, value or log line can close the enclosing script element.
 */
function pack(text: string): string {
  return gzipSync(text, { level: 6 }).toString("base64");
}
