/** Puts a `participantId` into words, with the host name that its runs have too. Any other id is shown whole. */
export function describeProcess(id: string): string {
  const [, host, pid] = /^([^.]+)(?:\..*)?-(\d+)-[0-9a-f]{12}$/.exec(id) ?? [];
  return host === undefined ? id : `process ${pid} on ${host}`;
}
