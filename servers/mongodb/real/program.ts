/** Creates the program of a simulated host that is backed by the locally installed MongoDB. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import type { Program } from "../../../sim/host.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { runAs } from "../../../runtime/guards/guards.ts";
import { findInstalled, homebrew, type Installed, outputOf, type Search } from "../../../runtime/packages/installed.ts";
import { type Document, decode, encode } from "../bson.ts";
import { withTls } from "../../../runtime/guests/tls-terminator.ts";
import { Instances, LockStep, type RealServer } from "../../kit/real-server.ts";
import { dump, load } from "./data.ts";
import type { Flags } from "./login.ts";
import { Mongod } from "./mongod.ts";
import { Server } from "./server.ts";

const MAJOR_MIN = 7;
const SEARCH: Search = {
  variable: "SEEDBED_MONGODB_BIN",
  needs: `mongod of version ${MAJOR_MIN} or later`,
  inFolder: (folder) => {
    const program = path.join(folder, "mongod");
    const output = fs.existsSync(program) ? outputOf(program, "--version") : "";
    const [version, major] = /(?<=^db version v)(\d+)\S*/m.exec(output) ?? [];
    return Number(major) >= MAJOR_MIN ? { folder, version: version!, major: Number(major) } : null;
  },
  usual: homebrew("mongodb-community"),
};
const FLAGS = { replSet: { type: "string", default: "rs0" }, password: { type: "string", multiple: true } } as const;
/** The file in an image (a directory of saved data) that holds the result of `dump`. */
const IMAGE_FILE = "collections.bson";
const IMAGE_FORMAT = 1;

const servers = new Instances<Mongod>();

export const mongodbServer: RealServer = {
  require: requireMongodb,
  imageName: () => `mongodb-${requireMongodb().version}-${IMAGE_FORMAT}`,
  program: mongodb,
  saveImage: (hostName, image) => {
    fs.mkdirSync(image);
    fs.writeFileSync(path.join(image, IMAGE_FILE), encode(dump(servers.released(hostName))));
  },
};

/**
 * Returns the MongoDB installation, or null if there is none. Throws UsageError if SEEDBED_MONGODB_BIN names a
 * directory without one.
 */
export function installedMongodb(): Installed | null {
  return runAs(null, () => findInstalled(SEARCH));
}

function requireMongodb(): Installed {
  const installed = installedMongodb();
  if (installed !== null) return installed;
  throw new UsageError(
    `To provide MongoDB, Seedbed needs ${SEARCH.needs} on Linux or macOS, and found none.\n` +
      "Install it (conda install -c conda-forge mongodb, brew install mongodb/brew/mongodb-community, or MongoDB's " +
      `package mongodb-org-server), or set ${SEARCH.variable} to its directory.`,
  );
}

function mongodb(argv: readonly string[], image?: string): Program {
  const flags = flagsOf(argv);
  const installed = requireMongodb();
  const start = (mongod: Mongod): void => {
    mongod.start();
    if (image !== undefined)
      load(mongod, [...decode(fs.readFileSync(path.join(image, IMAGE_FILE))).values()] as Document[]);
  };
  return (host) => {
    const lockStep = new LockStep(host, "MongoDB", installed);
    const boot = (mongod: Mongod): Server => new Server(withTls(host, "any"), lockStep, mongod);
    lockStep.act(() => servers.boot(lockStep, { create: () => new Mongod(installed), start, boot }).listen(flags));
  };
}

function flagsOf(argv: readonly string[]): Flags {
  try {
    const { replSet, password = [] } = parseArgs({ args: [...argv], options: FLAGS }).values;
    return { replSet, passwords: password };
  } catch (error) {
    throw new UsageError(`A mongodb server takes --replSet and --password: ${(error as Error).message}`);
  }
}
