/** Sees which TCP ports begin to listen in this network namespace. It sees none without Linux's /proc. */
import { readSystemFile } from "../fs/system-file.ts";

const TABLES = ["/proc/net/tcp", "/proc/net/tcp6"];
/** A row has the local address and port, the remote ones, and the state. 0A is LISTEN. */
const LISTENER = /^ *\d+: [\dA-F]+:([\dA-F]{4}) \S+ 0A /gm;
const LOOK_MS = 100;

function listeningPorts(): number[] {
  const rows = TABLES.flatMap((path) => [...readSystemFile(path).matchAll(LISTENER)]);
  return rows.map(([, port]) => parseInt(port!, 16));
}

/** @returns a function that ends the watch, and gives the ports that were opened during it */
export function watchNewPorts(): () => Set<number> {
  const before = new Set(listeningPorts());
  const seen = new Set<number>();
  const timer = setInterval(() => listeningPorts().forEach((port) => seen.add(port)), LOOK_MS);
  return () => {
    clearInterval(timer);
    return new Set([...seen].filter((port) => !before.has(port)));
  };
}
