/**
 * Modules that a program loads by a computed path, as migration tools do. The bundler cannot see those, so each becomes a
 * bundle of its own when it is first loaded. Only the files that the scenario lets the program read can be loaded.
 */
import * as path from "node:path";
import type { Boot } from "./boot.ts";
import { type Bundle, bundleOf } from "./bundle/bundle.ts";
import { GUEST_ROOT, guestPath } from "./bundle/places.ts";
import type { Assets } from "./files/assets.ts";
import type { Internal } from "./internals.ts";
import { codeIn } from "./scope.ts";

type Require = (specifier: string | URL) => unknown;

const PACKAGES = /[\\/]node_modules[\\/]/;

/** Returns the guest's `require`. `otherwise` gets every specifier that names no such module. */
export function requireWithLateModules(
  { host, bundles }: Boot,
  assets: Assets,
  globals: Internal,
  otherwise: (specifier: string) => unknown,
): Require {
  const loaded = new Map<string, { exports: unknown }>();
  const require: Require = (specifier) => {
    const file = String(specifier).replace(/^file:\/\/(.*)/, (_, url: string) => decodeURIComponent(url));
    if (loaded.has(file)) return loaded.get(file)!.exports;
    const isOwn = /\.[cm]?[jt]s$/.test(file) && file === path.posix.normalize(file) && !PACKAGES.test(file);
    if (!isOwn || assets.read(file) === undefined) return otherwise(String(specifier));
    const { root } = bundles[0]!; // the program's
    const bundle = bundleOf(path.join(root, file.slice(GUEST_ROOT.length)), root);
    requireApart(bundle, bundles[0]!);
    host.identify(bundle.name, bundle.hash);
    bundles.push(bundle);
    const module = { exports: {} };
    const code = codeIn(globals, bundle);
    const running = code.call(module.exports, module.exports, require, module, file, path.posix.dirname(file));
    if (running instanceof Promise)
      throw new Error(`${file} is loaded by a computed path, so Seedbed does not support its top-level await.`);
    loaded.set(file, module);
    return module.exports;
  };
  return require;
}

/** A second copy of one of the program's modules would silently have a state of its own. */
function requireApart(late: Bundle, program: Bundle): void {
  const shared = late.files.find((file) => !PACKAGES.test(file) && program.files.includes(file));
  if (shared === undefined) return;
  const [name, other] = [late.name, guestPath(program.root, shared)];
  throw new Error(`${name} is loaded by a computed path, so Seedbed cannot let it share ${other} with the program.`);
}
