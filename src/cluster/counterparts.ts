/** Options that other libraries have, and what takes their place here. */

/** Each row has the advice, and the names in lower case. */
const COUNTERPARTS: readonly (readonly [advice: string, names: string])[] = [
  ['use name', 'id nodeid memberid instanceid nodename membername node'],
  ['use metadata, such as { role: "api" }', 'tags meta labels attributes data role'],
  [
    'use keys ("openssl rand -base64 32" generates one)',
    'secret secretkey sharedsecret password psk token encrypt encryptkey encryptionkey',
  ],
  ['use seeds', 'peers nodes hosts members join bootstrap seednodes'],
  [
    'use host and port, or advertise for the address that peers are told',
    'address addr ip hostname bind bindaddr bindaddress bindhost',
  ],
  ['pass it to start({ signal }) to give up starting, and call leave() to stop the member', 'signal abortsignal'],
  ['use port', 'bindport udpport gossipport'],
  ['use cluster', 'clustername clusterid namespace group'],
  ['use discover: "lan" or "machine"', 'multicast mdns'],
  [
    'use probeIntervalMs, or profile: "fast"',
    'interval heartbeat heartbeatms heartbeatinterval heartbeatintervalms pinginterval',
  ],
  [
    'log the event "warning", as in cluster.on("warning", (warning) => logger.warn(warning)), or set NODE_DEBUG=rollcall',
    'logger log logging loglevel debug verbose',
  ],
]

/** Ignores letter case and separators, so `nodeId` and `node_id` are one name. */
export function counterpartAdvice(option: string): string | undefined {
  const word = option.toLowerCase().replaceAll(/[_-]/g, '')
  return COUNTERPARTS.find(([, names]) => names.split(' ').includes(word))?.[0]
}
