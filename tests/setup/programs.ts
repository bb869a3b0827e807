/**
 * The programs whose tests are skipped where they are not installed. A test that needs any other program fails without it.
 * If SEEDBED_TEST_MAY_LACK is set, as in `.ci/run`, only the programs that it lists may be absent.
 */
import { sourceInGopath } from "../../runtime/guests/go/go.fixture.ts";
import { installedGo } from "../../runtime/guests/go/toolchain.ts";
import { installedMongodb } from "../../servers/mongodb/real/program.ts";
import { installedMysql } from "../../servers/mysql/real/installed.ts";
import { FLAVOURS } from "../mysql/flavours.ts";

const FINDERS = {
  go: () => installedGo() !== null,
  memberlist: () => sourceInGopath("github.com/hashicorp/memberlist") !== null,
  mongodb: () => installedMongodb() !== null,
  // The server `mysql` uses the one that Seedbed finds. The MySQL manager is tested with both kinds.
  "any-mysql": () => installedMysql() !== null,
  mariadb: () => FLAVOURS.some(({ kind }) => kind === "mariadb"),
  mysql: () => FLAVOURS.some(({ kind }) => kind === "mysql"),
  rabbitmq: () => Boolean(process.env["SEEDBED_TEST_RABBITMQ"]),
  minio: () => Boolean(process.env["SEEDBED_TEST_MINIO"]),
  wine: () => Boolean(process.env["SEEDBED_TEST_WINDOWS_NODE"]),
};

export type Program = keyof typeof FINDERS;
export const PROGRAMS = Object.keys(FINDERS) as readonly Program[];

const reported = new Set<Program>();

/** The condition for `runIf`. If the program is absent, it prints a notice once, or throws if that is not allowed. */
export function has(program: Program): boolean {
  if (FINDERS[program]()) return true;
  const mayLack = process.env["SEEDBED_TEST_MAY_LACK"];
  if (mayLack !== undefined && !mayLack.split(" ").includes(program))
    throw new Error(
      `The tests cannot find ${program}, and SEEDBED_TEST_MAY_LACK does not allow them to skip it. ` +
        'See "Programs that tests need" in tests/README.md.',
    );
  if (!reported.has(program)) console.warn(`The tests that need ${program} are skipped: it is not installed.`);
  reported.add(program);
  return false;
}
