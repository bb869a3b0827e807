/** Runs inside the guest that implements `t.fetch`: performs the request and returns a `ScriptResponse`. */

export async function invoke({ url, init }: { url: string; init: RequestInit }): Promise<object> {
  const { status, headers, body } = await fetch(url, init);
  const reader = body?.getReader();
  const decoder = new TextDecoder();
  const read = async (): Promise<string | null> => {
    const bytes = (await reader?.read())?.value;
    return bytes === undefined ? null : decoder.decode(bytes, { stream: true });
  };
  const text = async (): Promise<string> => {
    const part = await read();
    return part === null ? "" : part + (await text());
  };
  return { status, headers: Object.fromEntries(headers), read, text };
}
