/** The grammar of VIPs, backends and labels, stated independently of the balancer's parsers. */
import type { TaskRecord } from "./record.ts";

const UINT16_MAX = 65_535;

/** Returns `parse` with a cache. The cache keeps every result, so it must not outlive a run. */
export function memoized<T>(parse: (text: string) => T): (text: string) => T {
  const results = new Map<string, T>();
  return (text) => {
    let result = results.get(text);
    if (result === undefined) results.set(text, (result = parse(text)));
    return result;
  };
}

function isNumber(text: string, min: number, max: number): boolean {
  const number = Number(text);
  return Number.isInteger(number) && String(number) === text && number >= min && number <= max;
}

/** An IPv4 address as a number; null for any other text. */
export function ipv4Of(host: string): number | null {
  const parts = host.split(".");
  if (parts.length !== 4 || !parts.every((part) => isNumber(part, 0, 255))) return null;
  return parts.reduce((sum, part) => sum * 256 + Number(part), 0);
}

/** Returns the host part of a virtual IP (VIP), such as `11.0.0.1` for `tcp/11.0.0.1:80`. */
export function hostOf(vip: string): string {
  return vip.slice(vip.indexOf("/") + 1, vip.lastIndexOf(":"));
}

export function isVip(text: string): boolean {
  const match = /^(?:tcp|udp)\/[a-z0-9._-]+:(\d+)$/.exec(text);
  return match !== null && isNumber(match[1]!, 1, UINT16_MAX);
}

/** Whether the text is a well-formed `agent/host:port*weight`. */
export function isBackend(text: string): boolean {
  const match = /^[^/:*]+\/[^/:*]+:(\d+)\*(\d+)$/.exec(text);
  return match !== null && isNumber(match[1]!, 0, UINT16_MAX) && isNumber(match[2]!, 0, UINT16_MAX);
}

/**
 * Returns the map entries that a task requests: `vip backend*weight` for each of its labels that names a valid virtual
 * IP.
 */
export function entriesOf({ protocol, framework, labels, backend, weight }: TaskRecord): readonly string[] {
  return labels.flatMap((label) => {
    const [, slash, host = "", port] = /^(\/?)([a-z0-9._-]+):(\d{1,5})$/.exec(label) ?? [];
    const isName = slash === "/";
    const vip = `${protocol}/${isName ? `${host}.${framework}` : host}:${Number(port)}`;
    return isVip(vip) && isName === (ipv4Of(host) === null) ? [`${vip} ${backend}*${weight}`] : [];
  });
}
