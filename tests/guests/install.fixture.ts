/** Packages that only long tests need have folders of their own, so that the repository's install does without them. */
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { repository } from "../docs/pages.ts";
import { plainEnv } from "../package/pack.ts";

/** Test files run side by side, so those that share a folder take turns. */
export function install(folder: string): void {
  const options = { cwd: path.join(repository, folder), env: plainEnv(), stdio: "pipe" } as const;
  // Not `npm ci`, which would remove the cache of compiled modules with the packages.
  const online = "npm install --no-save --ignore-scripts --no-audit --no-fund";
  // The cached list of a package's versions may be older than the lock file.
  const npm = `{ ${online} --prefer-offline || ${online}; }`;
  const [wanted, stamp] = ["cat package*.json", "node_modules/.installed"];
  execFileSync(
    "flock",
    [".", "sh", "-c", `${wanted} | cmp -s - ${stamp} || { ${npm} && ${wanted} > ${stamp}; }`],
    options,
  );
}
