/** Downloads from the servers that have Bun's source and the packages in it. */

/** Base URLs, without a final slash. */
export interface Servers {
  /** Serves the files of repositories on GitHub. */
  readonly github: string;
  readonly crates: string;
  readonly npm: string;
}

const TIMEOUT_MS = 60_000;

/** @throws if the server answers with an error or with a web page, such as a proxy's login */
export async function download(url: string): Promise<Uint8Array> {
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  const body = await response.bytes();
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  if (response.headers.get("content-type")?.includes("html")) {
    throw new Error(`${url} answered with a web page`);
  }
  return body;
}

export const downloadText = async (url: string): Promise<string> =>
  new TextDecoder().decode(await download(url));
