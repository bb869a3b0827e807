/**
 * The optional packages: what single features need and Seedbed does not install. None is a peer dependency, because npm
 * enforces the range of an optional peer, and of that peer's own peers, on projects that never use the feature.
 */
export type OptionalPackage = {
  /** The oldest supported version. */
  readonly from: string;
  /** The first version that is not supported. */
  readonly below: string;
  /** The version in the install command. It runs on every supported Node. */
  readonly install: string;
  /** Set if Seedbed must use the same copy as the application: how to proceed when that copy cannot be changed. */
  readonly sharedAdvice?: string;
  /** Another optional package imports this one by its name, so an alias cannot provide a second version. */
  readonly isPeer?: true;
  /** In a clone of Seedbed, the directory whose lock file has the package. Default: the root. */
  readonly folder?: string;
};

/** The programs of the built-in guest scenarios. */
export const PROGRAMS_FOLDER = "scenarios/guests/programs";

/** A package that only those programs import: the tested version, and later ones of the same major. */
function ofPrograms(version: string): OptionalPackage {
  return { from: version, below: `${Number.parseInt(version, 10) + 1}.0.0`, install: version, folder: PROGRAMS_FOLDER };
}

export type PackageName =
  | "@electric-sql/pglite"
  | "@grpc/grpc-js"
  | "@stryker-mutator/instrumenter"
  | "abstract-level"
  | "bullmq"
  | "cloudevents"
  | "etcd3"
  | "ioredis"
  | "mysql2"
  | "ink"
  | "react"
  | "vitest"
  | "fast-check"
  | "acorn"
  | "ast-v8-to-istanbul"
  | "istanbul-lib-coverage"
  | "istanbul-lib-report"
  | "istanbul-reports"
  | "tinyglobby"
  | "@automerge/automerge"
  | "@automerge/automerge-repo"
  | "@automerge/automerge-repo-network-websocket"
  | "@automerge/automerge-repo-storage-nodefs"
  | "@seald-io/nedb"
  | "aedes"
  | "express"
  | "mqtt"
  | "pg"
  | "socket.io"
  | "socket.io-client"
  | "write-file-atomic"
  | "ws"
  | "y-websocket"
  | "yjs";

export const OPTIONAL_PACKAGES: { readonly [name in PackageName]: OptionalPackage } = {
  "@electric-sql/pglite": { from: "0.5.17", below: "0.7.0", install: "0.6", folder: "runtime/emulators/postgres" },
  "@grpc/grpc-js": { from: "1.14.0", below: "2.0.0", install: "1" },
  "@stryker-mutator/instrumenter": { from: "9.0.0", below: "10.0.0", install: "9" },
  "abstract-level": {
    from: "3.1.0",
    below: "4.0.0",
    install: "3",
    sharedAdvice: 'use "seedbed/lsm" or "seedbed/blink" directly (docs/engines.md)',
  },
  bullmq: { from: "5.0.0", below: "7.0.0", install: "6" },
  cloudevents: { from: "10.0.0", below: "11.0.0", install: "10" },
  etcd3: { from: "1.1.2", below: "2.0.0", install: "1.1.2" },
  ioredis: { from: "5.0.0", below: "7.0.0", install: "6", isPeer: true },
  mysql2: { from: "3.27.0", below: "4.0.0", install: "3" },
  ink: { from: "5.0.0", below: "9.0.0", install: "6" },
  react: { from: "18.0.0", below: "20.0.0", install: "19", isPeer: true },
  vitest: {
    from: "3.2.0",
    below: "6.0.0",
    install: "4",
    sharedAdvice: 'call run or runCampaign of "seedbed" in your tests (docs/library.md)',
  },
  "fast-check": {
    from: "3.20.0",
    below: "6.0.0",
    install: "4",
    sharedAdvice: 'draw a seed yourself and pass it to run of "seedbed" (docs/library.md)',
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

export function isOptionalPackage(name: string): name is PackageName {
  return Object.hasOwn(OPTIONAL_PACKAGES, name);
}
