/** A warning without a handler would be printed by Node, in the middle of a command's output. */
import { afterEach, expect, it, vi } from 'vitest'
import { observing } from '../../src/cli/observer.ts'
import { discoveredSeeds } from '../../src/cli/survey/discovered.ts'
import { Cluster } from '../../src/index.ts'
import { read, repositoryFiles } from '../repository.ts'

const CREATORS = {
  'src/cli/observer.ts': (errors) => observing({ discover: 'machine' }, [], {}, { errors }),
  'src/cli/survey/discovered.ts': () => discoveredSeeds('machine', {}, 100),
}

afterEach(() => vi.restoreAllMocks())

it('knows every file of the commands that creates a cluster', () => {
  const files = repositoryFiles().filter((path) => path.startsWith('src/cli/') && /new Cluster\b/.test(read(path)))
  expect(files.sort()).toEqual(Object.keys(CREATORS))
})

it.each(Object.entries(CREATORS))('%s handles warnings before it starts its cluster', async (_, create) => {
  const on = vi.spyOn(Cluster.prototype, 'on')
  const handled = []
  vi.spyOn(Cluster.prototype, 'start').mockImplementation(async () => {
    handled.push(...on.mock.calls.map(([event]) => event))
    return { joined: false, size: 0 }
  })
  await create({ write() {} })
  expect(handled).toContain('warning')
})

it('names --cluster and the key if discovery finds nobody', async () => {
  vi.spyOn(Cluster.prototype, 'start').mockResolvedValue({ joined: false, size: 0 })
  const write = vi.fn()
  await CREATORS['src/cli/observer.ts']({ write })
  expect(write.mock.calls.join()).toMatch(/--cluster[^]*ROLLCALL_KEY/)
})
