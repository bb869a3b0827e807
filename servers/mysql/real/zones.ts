/**
 * Fills MySQL's tables of named time zones from the machine's zoneinfo files (RFC 8536), as `mysql_tzinfo_to_sql` does.
 * That program is not part of every installation.
 */
import * as fs from "node:fs";
import * as path from "node:path";

type Zone = {
  /** The Unix time of each change of the offset, with the index of the type that applies from then on. */
  readonly transitions: readonly (readonly [time: number, type: number])[];
  readonly types: readonly (readonly [offset: number, isDst: number, abbreviation: string])[];
};

export const ZONEINFO = "/usr/share/zoneinfo";
/** Matches the files of zones. The names of other files, and of the folders with variants, are in lower case. */
const ZONE_NAME = /^[A-Z][\w+\-/]*$/;
const HEADER_BYTES = 44;

let statements: readonly string[] | undefined;

/** Returns the SQL statements that load all zones. There are none if the machine has no usable zoneinfo. */
export function zoneStatements(): readonly string[] {
  statements ??= statementsOf(fs.existsSync(ZONEINFO) ? zonesIn("") : []);
  return statements;
}

function zonesIn(folder: string): [name: string, zone: Zone][] {
  const names = fs.readdirSync(path.join(ZONEINFO, folder)).map((name) => path.posix.join(folder, name));
  return names.sort().flatMap((name): [string, Zone][] => {
    const file = path.join(ZONEINFO, name);
    if (!ZONE_NAME.test(name) || !fs.existsSync(file)) return [];
    if (fs.statSync(file).isDirectory()) return zonesIn(name);
    const zone = parseZone(fs.readFileSync(file));
    return zone === null ? [] : [[name, zone]];
  });
}

/**
 * Parses the 32-bit data block of a zoneinfo (TZif) file. Returns null if the bytes are not such a file, or are in the
 * "slim" format, which leaves that block empty.
 */
function parseZone(bytes: Buffer): Zone | null {
  if (bytes.length < HEADER_BYTES || bytes.toString("latin1", 0, 4) !== "TZif") return null;
  const [timeCount, typeCount, textLength] = [32, 36, 40].map((at) => bytes.readUInt32BE(at)) as [
    number,
    number,
    number,
  ];
  const indexesAt = HEADER_BYTES + 4 * timeCount;
  const typesAt = indexesAt + timeCount;
  const textAt = typesAt + 6 * typeCount;
  if (textLength <= 1 || textAt + textLength > bytes.length) return null;
  const textOf = (at: number): string => bytes.toString("latin1", at, textAt + textLength).replace(/[^\w+-].*/s, "");
  return {
    transitions: Array.from({ length: timeCount }, (_, i) => [
      bytes.readInt32BE(HEADER_BYTES + 4 * i),
      bytes[indexesAt + i]!,
    ]),
    types: Array.from({ length: typeCount }, (_, i) => {
      const at = typesAt + 6 * i;
      return [bytes.readInt32BE(at), bytes[at + 4]!, textOf(textAt + bytes[at + 5]!)];
    }),
  };
}

function statementsOf(zones: readonly (readonly [string, Zone])[]): string[] {
  const rows = { time_zone: [], time_zone_name: [], time_zone_transition: [], time_zone_transition_type: [] } as {
    [table in `time_zone${"" | "_name" | "_transition" | "_transition_type"}`]: string[];
  };
  // Many names are aliases, which share the rows of one zone.
  const ids = new Map<string, number>();
  for (const [name, zone] of zones) {
    const key = JSON.stringify(zone);
    const id = ids.get(key) ?? ids.size + 1;
    rows.time_zone_name.push(`('${name}',${id})`);
    if (ids.has(key)) continue;
    ids.set(key, id);
    rows.time_zone.push(`(${id},'N')`);
    for (const [time, type] of zone.transitions) rows.time_zone_transition.push(`(${id},${time},${type})`);
    for (const [type, [offset, isDst, text]] of zone.types.entries())
      rows.time_zone_transition_type.push(`(${id},${type},${offset},${isDst},'${text}')`);
  }
  return Object.entries(rows).flatMap(([table, all]) =>
    all.length === 0 ? [] : `INSERT INTO mysql.${table} VALUES ${all}`,
  );
}
