/** Distinguishes the browser contexts of a recording by their cookies. */
import { cookiesOf } from "../flows/session.ts";
import { cookiesIn, type Exchange, SESSION_COOKIE } from "./links.ts";
import { isToken } from "./pages.ts";
import type { HeaderList } from "./recorder/log.ts";

export type Cookies = {
  readonly jar: string | undefined;
  /**
   * The request's cookies that earlier responses set. `since` is the index of the first response that set a cookie with
   * that name.
   */
  readonly issued: readonly { readonly name: string; readonly value: string; readonly since: number }[];
  /** The request's other cookies, which scripts set or which predate the recording. */
  readonly others: HeaderList;
  /** True if the response adds a cookie or deletes a session cookie. Refreshing an existing cookie does not count. */
  readonly changesJar: boolean;
};

/**
 * The cookie jar of one browser context. `pairs` has every "name=value" that the jar has held, and `names` maps each
 * current cookie to the index of the response that first set it.
 */
type Jar = { readonly pairs: Set<string>; readonly names: Map<string, number>; mergedInto?: Jar };

/** Returns, for each exchange, the cookie jar that it belongs to and the origin of its cookies. */
export function cookiesAlong(exchanges: readonly Exchange[]): Cookies[] {
  const jars: Jar[] = [];
  const all = exchanges.map(({ headers, status, response }, i) => {
    const sent = headers.flatMap(([name, value]) => (name === "cookie" ? cookiesIn(value) : []));
    const heldBy = ({ pairs }: Jar): HeaderList => sent.filter((pair) => pairs.has(pair.join("=")));
    // Choose the jar that holds most of the request's cookies. All jars may share a constant cookie, such as the
    // language, so ties go to the jar with the fewest cookies.
    const [best, ...rest] = jars
      .filter((each) => !each.mergedInto && heldBy(each).length > 0)
      .sort((x, y) => heldBy(y).length - heldBy(x).length || x.names.size - y.names.size);
    const set = Object.entries(cookiesOf({ status, ...response }));
    const jar: Jar = best ?? { pairs: new Set(), names: new Map() };
    if (best === undefined && set.length > 0) jars.push(jar);
    // Merge other jars whose tokens this request also sent. The first requests of one browser context may be
    // concurrent, and each start a jar.
    for (const other of rest) {
      if (!heldBy(other).some((pair) => isToken(pair[1]) && !jar.pairs.has(pair.join("=")))) continue;
      other.mergedInto = jar;
      for (const pair of other.pairs) jar.pairs.add(pair);
      for (const [name, since] of other.names) jar.names.set(name, since);
    }
    const held = heldBy(jar);
    const issued = held.flatMap(([name, value]) =>
      jar.names.has(name) ? { name, value, since: jar.names.get(name)! } : [],
    );
    const changesJar = set.some(([name, value]) =>
      jar.names.has(name) ? value === "" && SESSION_COOKIE.test(name) : value !== "",
    );
    for (const [name, value] of set) {
      jar.pairs.add(`${name}=${value}`);
      if (value === "") jar.names.delete(name);
      else if (!jar.names.has(name)) jar.names.set(name, i);
    }
    return { jar, issued, others: sent.filter((pair) => !held.includes(pair)), changesJar };
  });
  const nameOf = (jar: Jar): string | undefined =>
    jar.mergedInto ? nameOf(jar.mergedInto) : jars.includes(jar) ? `jar${jars.indexOf(jar)}` : undefined;
  return all.map((each) => ({ ...each, jar: nameOf(each.jar) }));
}
