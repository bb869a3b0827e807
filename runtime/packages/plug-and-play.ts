/**
 * Throws UsageError under Yarn's Plug'n'Play. It keeps packages in archives, but guests and optional packages are read
 * from real folders.
 */
import { UsageError } from "../command/errors.ts";

export function refusePlugAndPlay(): void {
  if (process.versions["pnp"] !== undefined)
    throw new UsageError(
      "Yarn's Plug'n'Play is not supported, because Seedbed reads packages from node_modules. Add \"nodeLinker: node-modules\" to .yarnrc.yml, then run: yarn install",
    );
}
