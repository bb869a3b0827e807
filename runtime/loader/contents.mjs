// A loader hook for debuggers, which embeds a file's text in the source map that tsx generated. tsx does that only in a
// process that was started with --inspect, and Chrome shows no source without it.
import { readFileSync } from "node:fs";

const MAP = /(?<=\/\/# sourceMappingURL=data:application\/json;base64,)[\w+/=]+\s*$/;

export function load(url, context, nextLoad) {
  const loaded = nextLoad(url, context);
  return loaded instanceof Promise ? loaded.then((result) => withText(url, result)) : withText(url, loaded);
}

function withText(url, result) {
  if (!url.startsWith("file:") || result.source == null) return result;
  const source = typeof result.source === "string" ? result.source : Buffer.from(result.source).toString("utf8");
  const found = MAP.exec(source);
  // Skip plain JavaScript files, whose inline map may come from another compiler and describe other sources.
  if (found === null || !/\.[cm]?tsx?$|\.jsx$/.test(new URL(url).pathname)) return result;
  const map = {
    ...JSON.parse(Buffer.from(found[0], "base64").toString()),
    sourcesContent: [readFileSync(new URL(url), "utf8")],
  };
  return { ...result, source: source.slice(0, found.index) + Buffer.from(JSON.stringify(map)).toString("base64") };
}
