/** Users copy the recipes as they are, so none may hide a warning, or the error that closed its cluster. */
import { describe, expect, it } from 'vitest'
import { read, repositoryFiles } from '../repository.ts'
import { PAGES } from './pages.ts'
import { blocksIn } from './programs.ts'

/** The first is the README's first run, the next two start their own processes to play a scene, and the simulator runs the others. */
const NOT_DEPLOYED = [
  'member.ts',
  'demo/service.ts',
  'pool.ts',
  'guide/hello.mjs',
  'guide/server.mjs',
  'postgres/service.mjs',
  'redis/service.mjs',
  'store/server.ts',
]

/** A service is configured from outside, or runs until a signal. Other examples play a scene and end. */
function isService(code) {
  const uncommented = code.replaceAll(/\/\/ .*/g, '')
  return /(?:new|extends) Cluster\b/.test(uncommented) && /process\.(?:env|argv)|leaveOn/.test(uncommented)
}

const examples = repositoryFiles()
  .filter(
    (path) => /^examples\/.*\.(?:ts|[cm]js)$/.test(path) && !NOT_DEPLOYED.includes(path.slice('examples/'.length)),
  )
  .map((path) => ({ path, code: read(path) }))
// Blocks in `js` and `ts` are quoted from the examples.
const blocks = PAGES.flatMap((path) =>
  blocksIn(read(path))
    .filter(({ language }) => language === 'typescript')
    .map(({ text }) => ({ path, code: text })),
)
const recipes = [...examples, ...blocks].filter(({ code }) => isService(code))

it('finds the recipes of the manual', () => {
  const known = ['integrations/fastify.mjs', 'integrations/chat.mjs', 'guide/singleton.ts', 'guide/production.ts']
  expect(recipes.map(({ path }) => path)).toEqual(
    expect.arrayContaining([...known.map((path) => `examples/${path}`), 'src/docs/integrations.md']),
  )
})

describe.each(recipes)('The recipe in $path', ({ code }) => {
  it('logs warnings', () => {
    expect(code).toMatch(/\.on\('warning', \(warning\) => console\.warn\(.*warning\.message/)
  })

  it('leaves a fatal error uncaught, or exits', () => {
    expect(code).not.toMatch(/\.closed\b|cluster\.on\('(?:error|close)', (?!fail)/)
  })

  it('lets no error of start() pass but an interruption', () => {
    expect(code).not.toMatch(/^ +\(\) => \{\},/m)
  })

  it('gives the drain of its server a deadline', () => {
    expect(code.includes('closeAllConnections()')).toBe(/(?:server|app|io)\.close\(|onModuleDestroy/.test(code))
  })

  it('reads the name of its cluster from the variable that the commands read', () => {
    expect(code).toMatch(/(?:cluster:|CLUSTER =) \S*ROLLCALL_CLUSTER/)
  })

  it('keeps its other metadata when it changes some', () => {
    expect(code).not.toMatch(/setMetadata\((?!\{ \.\.\.\w+\.self\.metadata,)/)
  })
})

it.each(recipes.filter(({ code }) => code.includes('ROLLCALL_SEEDS')))(
  'The recipe in $path reads its key as well as its seeds',
  ({ path, code }) => {
    expect(code).toMatch(path === 'examples/key-file.ts' ? /keys: .*readFile/ : /keys(?::| =) .*ROLLCALL_KEY/)
  },
)

it.each(examples.filter(({ code }) => /status\w* >= 500/.test(code)))(
  'The calls in $path count a 429 as they count a 5xx',
  ({ code }) => {
    expect(code).not.toMatch(/status\w* >= 500(?! \|\| \S+ === 429)/)
  },
)
