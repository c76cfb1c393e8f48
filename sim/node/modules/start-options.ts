/** Warns of the variables that Node applies as a process starts, and a simulated program does not. */
import { warnOnce } from '../../service/guard/warn.ts'
import { runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'

const PRELOAD = /(?:^|\s)"?(?:-r|--require|--import|--(?:experimental[-_])?loader)"?(?:=|\s+)("[^"]*"|\S+)/g
const PROXY_FLAG = /(?:^|\s)--use[-_]env[-_]proxy(?:\s|$)/
const PROXIES = ['http_proxy', 'HTTP_PROXY', 'https_proxy', 'HTTPS_PROXY']

type Env = Readonly<Record<string, string | undefined>>

/** What a test passes on with its own environment belongs to its runner or its machine, and gives no warning. */
export function warnOfStartOptions({ name, host }: SimulatedNode): void {
  const env = host.control.program?.env ?? {}
  const testEnv = runHandler(() => process.env)
  warnOfPreloads(name, env, testEnv)
  warnOfProxy(name, env, testEnv)
}

function preloadsIn(options: string = ''): string[] {
  return [...options.matchAll(PRELOAD)].map(([, module = '']) => module.replaceAll('"', ''))
}

/** Most preloads are tracers or loaders that cannot run on a host. */
function warnOfPreloads(name: string, env: Env, testEnv: Env): void {
  const inherited = preloadsIn(testEnv['NODE_OPTIONS'])
  const own = preloadsIn(env['NODE_OPTIONS']).filter((module) => !inherited.includes(module))
  if (own.length === 0) return
  warnOnce(
    'NODE_OPTIONS',
    `${name} runs without ${own.join(' and ')}, because a simulated program ignores the preloads in NODE_OPTIONS. Import what it needs at the top of its entry file.`,
  )
}

/** All hosts share Node's global agents. */
function warnOfProxy(name: string, env: Env, testEnv: Env): void {
  const setting = proxySetting(env)
  const inherited = proxySetting(testEnv) === undefined ? {} : testEnv
  if (setting === undefined || !PROXIES.some((proxy) => env[proxy] && env[proxy] !== inherited[proxy])) return
  warnOnce(
    'NODE_USE_ENV_PROXY',
    `${name} connects without its proxy, because a simulated program ignores ${setting}. To test the proxy, give the requests an agent, such as new http.Agent({ proxyEnv: process.env }).`,
  )
}

function proxySetting(env: Env): string | undefined {
  if (env['NODE_USE_ENV_PROXY'] === '1') return 'NODE_USE_ENV_PROXY'
  return PROXY_FLAG.test(env['NODE_OPTIONS'] ?? '') ? '--use-env-proxy' : undefined
}
