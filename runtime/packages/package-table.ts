/**
 * The table of optional packages, which individual features need and Seedbed does not install. None is a peer
 * dependency, because npm enforces the version range of an optional peer, and of that peer's own peers, even on
 * projects that never use the feature.
 */
import { DECLARATIONS, type OptionalPackage } from "../../systems/declarations.ts";

/** The folder with the programs that the built-in guest scenarios run. */
export const PROGRAMS_FOLDER = "scenarios/guests/programs";

/**
 * Declares a package that only the built-in guest programs import. It supports the tested `version`, and later ones of
 * the same major.
 */
function ofPrograms(version: string): OptionalPackage {
  return { from: version, below: `${Number.parseInt(version, 10) + 1}.0.0`, install: version, folder: PROGRAMS_FOLDER };
}

const OPTIONAL_PACKAGES: { readonly [name: string]: OptionalPackage } = {
  ...Object.fromEntries(DECLARATIONS.flatMap(({ packages = {} }) => Object.entries(packages))),
  "@electric-sql/pglite": { from: "0.5.17", below: "0.7.0", install: "0.6", folder: "servers/postgres/emulator" },
  fauxqs: { from: "2.8.0", below: "2.9.0", install: "2.8", folder: "tests/guests/backends" },
  "@stryker-mutator/instrumenter": { from: "9.0.0", below: "10.0.0", install: "9" },
  bullmq: { from: "5.0.0", below: "7.0.0", install: "6" },
  ioredis: { from: "5.0.0", below: "7.0.0", install: "6", isPeer: true },
  ink: { from: "5.0.0", below: "9.0.0", install: "6" },
  react: { from: "18.0.0", below: "20.0.0", install: "19", isPeer: true },
  vitest: {
    from: "3.2.0",
    below: "6.0.0",
    install: "4",
    sharedAdvice: 'call run or runCampaign of "seedbed" in your tests (docs/campaigns/library.md)',
  },
  "fast-check": {
    from: "3.20.0",
    below: "6.0.0",
    install: "4",
    sharedAdvice: 'draw a seed yourself and pass it to run of "seedbed" (docs/campaigns/library.md)',
  },
  acorn: { from: "8.15.0", below: "9.0.0", install: "8" },
  "ast-v8-to-istanbul": { from: "1.0.0", below: "2.0.0", install: "1" },
  "istanbul-lib-coverage": { from: "3.2.0", below: "4.0.0", install: "3" },
  "istanbul-lib-report": { from: "3.0.0", below: "4.0.0", install: "3" },
  "istanbul-reports": { from: "3.1.0", below: "4.0.0", install: "3" },
  tinyglobby: { from: "0.2.15", below: "0.3.0", install: "0.2" },
  "@automerge/automerge": ofPrograms("3.5.0"),
  "@automerge/automerge-repo": ofPrograms("2.5.6"),
  "@automerge/automerge-repo-network-websocket": ofPrograms("2.5.6"),
  "@automerge/automerge-repo-storage-nodefs": ofPrograms("2.5.6"),
  "@seald-io/nedb": ofPrograms("4.1.2"),
  aedes: ofPrograms("1.2.0"),
  express: ofPrograms("5.3.0"),
  mqtt: ofPrograms("5.17.0"),
  pg: ofPrograms("8.23.1"),
  "socket.io": ofPrograms("4.8.4"),
  "socket.io-client": ofPrograms("4.8.4"),
  "write-file-atomic": ofPrograms("7.0.1"),
  ws: ofPrograms("8.23.4"),
  "y-websocket": ofPrograms("2.1.0"),
  yjs: ofPrograms("13.6.33"),
};

export function isOptionalPackage(name: string): boolean {
  return Object.hasOwn(OPTIONAL_PACKAGES, name);
}

/** Returns the declaration of an optional package. Throws RangeError if neither this table nor a system declares it. */
export function optionalPackage(name: string): OptionalPackage {
  if (!isOptionalPackage(name)) throw new RangeError(`${name} is not declared as an optional package`);
  return OPTIONAL_PACKAGES[name]!;
}
