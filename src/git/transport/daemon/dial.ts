/**
 * The git:// transport. Each service gets one TCP connection, opened by one packet:
 *
 *   git-upload-pack /path NUL host=name:port NUL NUL version=2 NUL
 *
 * There is no encryption or authentication.
 */
import type net from "node:net";
import { AgentqError } from "../../../errors.ts";
import { connectTcp } from "../http/socket.ts";
import { pktLine } from "../pkt-line.ts";
import type { Channel, Dial } from "../stream/channel.ts";
import { decode } from "../http/credential-bytes.ts";

const PORT = 9418;

export function daemonDial(url: URL, name: string, limits: { connectMs: number }): Dial {
  const host = decoded(url.hostname, name).replace(/^\[(.*)\]$/, "$1");
  const port = url.port === "" ? PORT : Number(url.port);
  const path = decoded(url.pathname, name).replace(/^\/~/, "~");
  if (host === "" || path === "" || path === "/") {
    throw new AgentqError("url-unsupported", `Can't use ${name} as an origin: it names no path.`);
  }
  const place = `host=${url.hostname}${url.port === "" ? "" : `:${url.port}`}\0`;
  return {
    kind: "git",
    name,
    async open(service, version2, signal) {
      const socket = await connectTcp(host, port, name, { ...limits, signal });
      socket.setNoDelay(true);
      const more = version2 === "no" ? "" : "\0version=2\0";
      socket.write(pktLine(`${service} ${path}\0${place}${more}`));
      return channel(socket, name);
    },
    close() {},
  };
}

function decoded(path: string, name: string): string {
  const text = decode(path);
  if (!text.isWellFormed()) {
    const why = `Can't use ${name} as an origin: its percent escapes are not valid UTF-8.`;
    throw new AgentqError("url-unsupported", why);
  }
  if (text.includes("\0")) {
    throw new AgentqError("url-unsupported", `Can't use ${name} as an origin: it has a NUL in it.`);
  }
  return text;
}

function channel(socket: net.Socket, name: string): Channel {
  let cause: Error | undefined;
  socket.on("error", (error) => cause ??= error);
  return {
    readable: socket,
    writable: socket,
    explain() {
      const code = (cause as { code?: string } | undefined)?.code;
      const how = code ? ` (${code})` : "";
      return Promise.resolve(
        new AgentqError(
          "origin-unreachable",
          `${name} closed the connection without a response${how}.`,
          {
            cause,
            details: { errno: code },
          },
        ),
      );
    },
    said: () => "",
    finish() {
      socket.end();
      socket.unref();
      // Discard unread bytes, which would keep the socket open.
      socket.resume();
      setTimeout(() => socket.destroy(), 1000).unref?.();
    },
    destroy: () => void socket.destroy(),
  };
}
