/**
 * `seedbed/balancer`: a TCP proxy, and a directory of backends on top of membership. See docs/libraries/balancer.md.
 */
export {
  type Directory,
  type DirectoryParts,
  type PublishedBackend,
  type Registration,
  startDirectory,
} from "./directory.ts";
export type { BackendStatus, ProxyBackend } from "./pool.ts";
export { type ProxyParts, startProxy, type TcpProxy } from "./proxy.ts";
export { PROXY_DEFAULTS, type ProxyOptions } from "./proxy-options.ts";
