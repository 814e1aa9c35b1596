/**
 * The URL of a worker thread's entry point. compile.sh must list the file, so that the binary embeds it.
 * @param path relative to src/, without the extension
 */
export function threadEntry(path: string): URL {
  const { url } = import.meta;
  if (/\/(?:\$bunfs|~BUN)\//.test(url)) return new URL(`./src/${path}.js`, url);
  return new URL(`../${path}${url.endsWith(".ts") ? ".ts" : ".js"}`, url);
}
