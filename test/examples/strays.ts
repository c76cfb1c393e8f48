const PORTS = ['http', 'httpPort', 'httpsPort', 'grpcPort', 'redisPort']

/** Converting it to a string or a number throws. */
const UNPRINTABLE = { toString: 1, valueOf: 1 }

const withPorts = (role: unknown, port: unknown): object => ({
  role,
  ...Object.fromEntries(PORTS.map((field) => [field, port])),
})

/** What a member that serves nothing may publish: no metadata, another program's, or our fields with wrong types. */
export const STRAY_METADATA: readonly unknown[] = [
  undefined,
  'cron',
  [1, 2],
  { draining: false },
  { role: 'api' },
  withPorts('api', 'eighty'),
  withPorts('price', true),
  withPorts('stock', UNPRINTABLE),
  { role: UNPRINTABLE, zone: UNPRINTABLE, status: 7, draining: null },
]
