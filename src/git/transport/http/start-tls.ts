/** The TLS handshake. The socket is returned only after the server passes every check. */
import net from "node:net";
import tls from "node:tls";
import { AgentqError, ERROR_KINDS, isAgentqError } from "../../../errors.ts";
import { type ConnectLimits, untilConnected } from "./socket.ts";
import { checkPin, type TlsDemands } from "./tls-demands.ts";
import type { TlsSettings } from "./tls-settings.ts";

/** Turns a connected socket into a verified TLS one. */
export async function startTls(
  socket: net.Socket,
  host: string,
  where: string,
  settings: TlsSettings & TlsDemands,
  limits: ConnectLimits,
): Promise<tls.TLSSocket> {
  let secure: tls.TLSSocket;
  try {
    secure = tls.connect({
      socket,
      ...(net.isIP(host) ? { host } : { servername: host, host }),
      ALPNProtocols: ["http/1.1"],
      rejectUnauthorized: settings.verify,
      // As in curl, a listed authority is trusted even if it is not a root.
      ...(settings.ca ? { ca: [...settings.ca], allowPartialTrustChain: true } : {}),
      ...(settings.minVersion ? { minVersion: settings.minVersion } : {}),
      ...(settings.ciphers ? { ciphers: settings.ciphers } : {}),
      ...(settings.cert ? { cert: settings.cert } : {}),
      ...(settings.key ? { key: settings.key } : {}),
    });
  } catch (cause) {
    socket.destroy();
    const words = cause instanceof Error ? cause.message : String(cause);
    throw new AgentqError(
      "config-invalid",
      `The TLS settings for ${where} (http.sslCAInfo, http.sslCert, http.sslKey, http.sslCipherList) can't be used: ${words}.`,
      { cause },
    );
  }
  try {
    await untilConnected(secure, "secureConnect", where, limits);
    checkPin(secure, settings, where);
    return secure;
  } catch (error) {
    secure.destroy();
    // In some runtimes, destroying the TLS socket does not close the underlying TCP socket.
    socket.destroy();
    throw withTrustHint(error as Error, settings.trustHint);
  }
}

/** Replaces only the default hint. An error with its own hint is not about certificate authorities. */
function withTrustHint(error: Error, hint: string | undefined): Error {
  if (!hint || !isAgentqError(error) || error.hint !== ERROR_KINDS["tls-error"].hint) return error;
  const { code, message, cause, details } = error;
  return new AgentqError(code, message, { cause, hint, ...(details && { details }) });
}
