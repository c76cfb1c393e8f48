import { readFileSync } from 'node:fs'

/** How many IP packets this network namespace has sent, or has found no route for. */
export function realPackets() {
  const [names, values] = readFileSync('/proc/net/snmp', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
  const ipv4 = ['OutRequests', 'OutNoRoutes'].map((name) => values[names.indexOf(name)])
  const ipv6 = readFileSync('/proc/net/snmp6', 'utf8').match(/(?<=Ip6Out(?:Requests|NoRoutes)\s+)\d+/g)
  return [...ipv4, ...ipv6].reduce((sum, count) => sum + Number(count), 0)
}
