/** The table of all Redis commands, by name. */
import type { Command } from "../command.ts";
import { BITMAPS } from "./bitmaps.ts";
import { CONNECTION } from "./connection.ts";
import { HASHES } from "./hashes.ts";
import { HYPERLOGLOG } from "./hyperloglog.ts";
import { KEYS } from "./keys.ts";
import { LISTS } from "./lists.ts";
import { PUBLISHING } from "./publishing.ts";
import { SCRIPTING } from "./scripting.ts";
import { SERVER } from "./server.ts";
import { SETS } from "./sets.ts";
import { SORTED_COMBINATIONS } from "./sorted-combinations.ts";
import { SORTED_RANGES } from "./sorted-ranges.ts";
import { SORTED_SETS } from "./sorted-sets.ts";
import { STREAM_CLAIMS } from "./stream-claims.ts";
import { STREAM_GROUPS } from "./stream-groups.ts";
import { STREAM_READS } from "./stream-reads.ts";
import { STREAMS } from "./streams.ts";
import { STRINGS } from "./strings.ts";
import { TRANSACTIONS } from "./transactions.ts";
import { CLUSTER, UNSUPPORTED } from "./unsupported.ts";

export const COMMANDS: ReadonlyMap<string, Command> = new Map(
  [
    BITMAPS,
    CLUSTER,
    CONNECTION,
    HASHES,
    HYPERLOGLOG,
    KEYS,
    LISTS,
    PUBLISHING,
    SCRIPTING,
    SERVER,
    SETS,
    SORTED_COMBINATIONS,
    SORTED_RANGES,
    SORTED_SETS,
    STREAM_CLAIMS,
    STREAM_GROUPS,
    STREAM_READS,
    STREAMS,
    STRINGS,
    TRANSACTIONS,
    UNSUPPORTED,
  ].flatMap((commands) => Object.entries(commands)),
);

/** The names of the commands that have subcommands, such as "client". */
export const CONTAINERS: ReadonlySet<string> = new Set(
  [...COMMANDS.keys()].filter((name) => name.includes("|")).map((name) => name.split("|")[0]!),
);
