// Loads the edited copies of some sources in their place, and resolves a system's imports to the measured sources.
let given;
export const initialize = (data) => void (given = data);

export function resolve(name, context, next) {
  if (name === "seedbed/host") return next(`${given.tree}/runtime/real/index.ts`, context);
  if (/^seedbed($|\/)/.test(name)) return next(`${given.tree}${name.slice("seedbed".length)}/index.ts`, context);
  return next(name, context).catch(() => next(name.replace(/\.js$/, ".ts"), context));
}

export async function load(url, context, next) {
  return { ...(await next(given.copies[url] ?? url, context)), responseURL: url };
}
