import * as http from "node:http";

/** The status of a GET. Unlike `fetch`, it can send any `Host`. */
export function statusOf(url: string, headers: http.OutgoingHttpHeaders = {}): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    http.get(url, { headers, agent: false }, (response) => resolve(response.resume().statusCode)).on("error", reject);
  });
}
