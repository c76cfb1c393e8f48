import fs from 'node:fs'
import { devNull } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, vi } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'
import { deployed, outcomeOf, project } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()

const read = (path: string) => fs.readFileSync(path, 'utf8')
const list = (path: string) => fs.readdirSync(path, { recursive: true, encoding: 'utf8' }).sort()

function save(isSynced: boolean): void {
  const directory = fs.openSync('.', 'r')
  fs.writeFileSync('state.tmp', 'saved', { flush: isSynced })
  fs.renameSync('state.tmp', 'state')
  if (isSynced) fs.fsyncSync(directory)
  fs.closeSync(directory)
}

describe('The writable layer', () => {
  it.each([
    ['a crash', 'crash', false, ['saved']],
    ['a power loss after a sync', 'vanish', true, ['saved']],
    ['a power loss', 'vanish', false, expect.arrayContaining(['saved', 'shipped'])],
  ] as const)('keeps what a disk would keep through %s', async (_, fault, isSynced, expected) => {
    const names = Array.from({ length: 100 }, (__, index) => String(index))
    const root = project(Object.fromEntries(names.map((name) => [`${name}/state`, 'shipped'])))
    const states = () => [...new Set(names.map((name) => read(join(root, name, 'state'))))]
    await using sim = await deployed(root)
    await sim.call('m0', () => {
      for (const name of names) {
        process.chdir(join(root, name))
        save(isSynced)
      }
    })
    sim[fault]('m0')
    sim.restart('m0')
    await sim.run(100)
    expect(await sim.call('m0', states)).toEqual(expected)
    expect([await sim.call('m1', states), states(), warnings]).toEqual([['shipped'], ['shipped'], []])
  })

  it('is full when the disk is', async () => {
    await using sim = await deployed(project())
    sim.fillDisk('m0', 1000)
    const write = async () => [await outcomeOf(() => fs.writeFileSync('log', 'a')), fs.statfsSync('.').bavail > 0]
    expect(await sim.call('m0', write)).toEqual(['ENOSPC', false])
    await sim.run(1000)
    expect(await sim.call('m0', write)).toEqual([undefined, true])
  })

  it('neither lists nor copies a folder that is written to or renamed', async ({ onTestFinished }) => {
    await using sim = await deployed(project({ 'node_modules/a/index.js': 'a' }))
    const spies = [vi.spyOn(fs, 'readdirSync'), vi.spyOn(fs, 'readFileSync')]
    onTestFinished(() => spies.forEach((spy) => spy.mockRestore()))
    await sim.call('m0', () => [fs.mkdirSync('node_modules/.cache'), fs.renameSync('node_modules', 'moved')])
    for (const spy of spies) expect(spy).not.toHaveBeenCalled()
    expect(await sim.call('m0', () => read('moved/a/index.js'))).toBe('a')
  })

  it('publishes by a hard link, also from /data', async () => {
    await using sim = await deployed(project())
    const publish = async (text: string, path: string) => {
      fs.writeFileSync('/data/tmp', text)
      const outcome = await outcomeOf(() => fs.promises.link('/data/tmp', path))
      fs.unlinkSync('/data/tmp')
      return [outcome, read(path)]
    }
    for (const path of ['/data/page', 'page']) {
      expect(await sim.call('m0', () => publish('first', path))).toEqual([undefined, 'first'])
      expect(await sim.call('m0', () => publish('second', path))).toEqual(['EEXIST', 'first'])
    }
  })

  it('leaves devices as they are on a machine', async () => {
    await using sim = await deployed(project())
    const outcome = await sim.call('m0', () => {
      fs.symlinkSync('/dev/stdout', 'log')
      fs.appendFileSync('log', 'printed')
      fs.writeSync(fs.openSync(devNull, 'w'), 'discarded')
      fs.accessSync('/', fs.constants.W_OK)
      return outcomeOf(() => fs.writeFileSync('/proc/none', ''))
    })
    expect([outcome, sim.process('m0').stdout]).toEqual(['EACCES', 'printed'])
  })

  it('shows in recursive listings and blobs', async () => {
    const look = async (root: string) => {
      fs.writeFileSync(join(root, 'a/new.txt'), 'new')
      fs.rmSync(join(root, 'a/old.txt'))
      const blob = await fs.openAsBlob(join(root, 'a/new.txt'))
      const missing = await outcomeOf(() => fs.openAsBlob(join(root, 'a/old.txt')).then(() => 'opened'))
      return [list(root), await blob.text(), missing === 'opened']
    }
    const [root, copy] = [project({ 'a/old.txt': '' }), project({ 'a/old.txt': '' })]
    await using sim = await deployed(root)
    expect(await sim.call('m0', () => look(root))).toEqual(await look(copy))
  })

  it.each<[string, typeof fs.promises.cp]>([
    ['cpSync', async (...given) => fs.cpSync(...given)],
    ['cp', (...given) => promisify(fs.cp)(...given)],
    ['promises.cp', (...given) => fs.promises.cp(...given)],
  ])('copies with %s as Node does', async (_, simulated) => {
    const copies: [string, string, fs.CopyOptions?][] = [
      ['d', 'new/d', { recursive: true, filter: (path) => !path.endsWith('b') }],
      ['f', 'd/a', { force: false }],
      ['f', 'd/a', { force: false, errorOnExist: true }],
      ['f', 'd/e/b'],
      ['d', 'd/e/inner', { recursive: true }],
      ['d', 'f', { recursive: true }],
      ['d', 'other'],
      ['f', 'd'],
      ['f', 'f'],
      ['none', 'other'],
      ['f', 'other', { force: 1 }],
    ]
    const copyAll = async (root: string, cp: typeof simulated) => {
      const outcomes = []
      for (const [from, to, options] of copies)
        outcomes.push(await outcomeOf(() => cp(join(root, from), join(root, to), options)))
      return [outcomes, list(root), ['d/a', 'd/e/b', 'new/d/a'].map((name) => read(join(root, name)))]
    }
    const files = { f: 'f', 'd/a': 'a', 'd/e/b': 'b' }
    const root = project(files)
    await using sim = await deployed(root)
    expect(await sim.call('m0', () => copyAll(root, simulated))).toEqual(await copyAll(project(files), fs.promises.cp))
    expect(list(root)).toEqual(list(project(files)))
  })

  it.runIf('mkstemp' in fs)('holds temporary files and disposable folders', async () => {
    const root = project()
    await using sim = await deployed(root)
    await sim.call('m0', async () => {
      using one = fs.mkdtempDisposableSync('t')
      await using other = await fs.promises.mkdtempDisposable('t')
      const files = [
        fs.mkstempSync(`${one.path}/`),
        await promisify(fs.mkstemp)(`${one.path}/`),
        await fs.promises.mkstemp(`${other.path}/`),
      ]
      for (const { fd, handle } of files) fs.writeSync(fd ?? handle.fd, 'a')
      expect(files.map(({ path }) => read(path))).toEqual(['a', 'a', 'a'])
    })
    expect([await sim.call('m0', () => list('.')), list(root)]).toEqual([['entry.cjs'], ['entry.cjs']])
  })
})

describe('Real files', () => {
  it('give the same run wherever and whenever they were checked out', async () => {
    const run = async (checkedOut: number) => {
      const root = project({ state: 'shipped' })
      fs.utimesSync(join(root, 'state'), checkedOut, checkedOut)
      await using sim = await deployed(root)
      const seen = await sim.call('m0', async () => {
        const handle = await fs.promises.open('state')
        const all = [fs.statSync('state'), fs.lstatSync('state', { bigint: true }), await handle.stat()]
        for (const { mtime } of all) expect(mtime.getTime()).toBeLessThan(Date.now())
        save(true)
        return all.map((stats) => String([stats.ino, stats.atimeMs, stats.mtime, stats.ctimeNs, stats.birthtimeMs]))
      })
      return [seen, sim.traceHash]
    }
    expect(await run(1.77e9)).toEqual(await run(4e9))
    expect(warnings).toEqual([expect.stringMatching(/fixture's date.*state before 2026-01-01/)])
  })

  it('keep the date that the test gave them, also after a rename or a new date', async () => {
    const root = project({ a: '', b: '' })
    const [older, newer] = [new Date('2025-06-01T01:02:03.123Z'), new Date('2025-12-31T23:59:59.999Z')]
    fs.utimesSync(join(root, 'a'), older, older)
    fs.utimesSync(join(root, 'b'), newer, newer)
    await using sim = await deployed(root)
    const dates = (...names: string[]) => sim.call('m0', () => names.map((name) => fs.statSync(name).mtime))
    expect(await dates('a', 'b', 'entry.cjs')).toEqual([older, newer, new Date('2025-12-02')])
    fs.utimesSync(join(root, 'b'), older, older)
    await sim.call('m0', () => fs.renameSync('a', 'c'))
    expect(await dates('b', 'c')).toEqual([older, older])
    expect(warnings).toEqual([])
  })

  it('get the present time when the test rewrites them', async () => {
    const path = join(project({ config: 'a' }), 'config')
    fs.utimesSync(path, 1e9, 1e9)
    await using sim = hosts({ a: () => {} })
    await sim.run(100)
    const age = () => sim.call('a', () => Date.now() - fs.statSync(path).mtimeMs)
    expect(await age()).toBeGreaterThan(3_600_000)
    fs.writeFileSync(path, 'b')
    expect(await age()).toBe(0)
  })

  it.each([
    ['a file', (root: string) => fs.statSync(join(root, 'config'))],
    ['a reopened file', (root: string) => fs.fstatSync(fs.openSync(join(root, 'config'), 'r'))],
    ['a directory', (root: string) => fs.statSync(root)],
  ])('show a replacement by the test to a host that polls %s', async (_, stat) => {
    const root = project({ config: 'a', next: 'b' })
    fs.utimesSync(root, 1e9, 1e9)
    await using sim = await deployed(root)
    const age = () => sim.call('m0', () => Date.now() - stat(root).mtimeMs)
    expect(await age()).toBeGreaterThan(3_600_000)
    fs.renameSync(join(root, 'next'), join(root, 'config'))
    expect(await age()).toBe(0)
  })

  it.runIf('mtimeInstant' in fs.statSync('.'))('have fixed instants', async () => {
    await using sim = await deployed(project())
    expect(await sim.call('m0', () => String(fs.statSync('entry.cjs').mtimeInstant))).toBe('2025-12-02T00:00:00Z')
  })

  it.runIf('mtimeInstant' in fs.statSync('.')).each([false, true])(
    'have the instants of their dates once written, with bigint: %s',
    async (bigint) => {
      await using sim = await deployed(project())
      await sim.run(1150)
      const times = await sim.call('m0', () => {
        fs.writeFileSync('state', '')
        const stats = fs.statSync('state', { bigint })
        return ['atime', 'mtime', 'ctime', 'birthtime'].flatMap((name) => [
          stats[name].toISOString(),
          String(stats[`${name}Instant`]),
        ])
      })
      expect(times).toEqual(Array(4).fill(['2026-01-01T00:00:01.250Z', '2026-01-01T00:00:01.25Z']).flat())
    },
  )

  it('are listed through symbolic links after an unrelated write', async () => {
    const root = project({ 'routes/own/a': '', 'shared/b': '' })
    fs.symlinkSync(join(root, 'shared'), join(root, 'routes/linked'), 'junction')
    await using sim = await deployed(root)
    await sim.call('m0', () => {
      fs.writeFileSync('log', '')
      expect(list('routes')).toEqual(['linked', join('linked', 'b'), 'own', join('own', 'a')])
      const entries = fs.readdirSync('./routes/', { recursive: true, withFileTypes: true })
      expect(entries.find(({ name }) => name === 'a')?.parentPath).toBe(join('routes', 'own'))
      expect(fs.lstatSync(join(root, 'routes/linked')).mtimeMs).toBe(fs.statSync(join(root, 'routes/linked')).mtimeMs)
    })
  })
})

describe('process.chdir', () => {
  it('moves only its own process', async () => {
    const [root, before] = [project({ name: 'outer', 'app/name': 'inner' }), process.cwd()]
    await using sim = await deployed(root)
    const names = async () => [read('name'), await fs.promises.readFile(resolve('name'), 'utf8')].join()
    await sim.call('m0', () => {
      process.chdir('app')
      expect(() => process.chdir('name')).toThrow(/^ENOTDIR.*chdir/)
      expect(() => process.chdir('none')).toThrow(/^ENOENT.*chdir/)
      expect(() => read('none')).toThrow("open 'none'")
      expect(fs.readdirSync('.', { withFileTypes: true })).toMatchObject([{ name: 'name', parentPath: '.' }])
    })
    expect([await sim.call('m0', names), await sim.call('m1', names), process.cwd()]).toEqual([
      'inner,inner',
      'outer,outer',
      before,
    ])
    expect(await sim.call('m1', () => [process.chdir('/data'), fs.writeFileSync('a', 'b'), read('/data/a')][2])).toBe(
      'b',
    )
  })

  it('works after the test has cached process.cwd, as graceful-fs does', async ({ onTestFinished }) => {
    const cached = process.cwd()
    const original = Reflect.get(process, 'cwd')
    onTestFinished(() => void (process.cwd = original))
    process.cwd = () => cached
    await using sim = await deployed(project({ name: 'own' }))
    expect(await sim.call('m0', () => read('name'))).toBe('own')
  })
})

describe('A watcher', () => {
  it.each([
    ['watch', 'const watcher = fs.watch(file, console.log)', 'watcher.close()'],
    ['watch with a signal', 'fs.watch(file, { signal }, console.log)', 'abort.abort()'],
    ['watchFile', 'fs.watchFile(file, console.log)', 'fs.unwatchFile(file, console.log)'],
    [
      'promises.watch',
      'assert.rejects(fs.promises.watch(file, { signal }).next(), { code: "ABORT_ERR" })',
      'abort.abort()',
    ],
  ])('of %s reports nothing, warns once and keeps its process alive', async (_, start, stop) => {
    const entry = `const fs = require('fs'), assert = require('assert'), file = __filename
      const abort = new AbortController(), { signal } = abort
      assert.throws(() => fs.watch(file + '.none'), { code: 'ENOENT', syscall: 'watch' })
      fs.watch('/data', { persistent: false })
      ${start}
      fs.appendFileSync(file, ' ')
      setTimeout(() => ${stop}, 500).unref()`
    await using sim = await deployed(project({ 'entry.cjs': entry }))
    expect(sim.process('m0').running).toBe(true)
    await sim.run(1000)
    expect(sim.process('m0')).toMatchObject({ exitCode: 0, stdout: '' })
    expect(warnings).toEqual([expect.stringContaining('fs.watch')])
  })
})

describe('/dev/tty', () => {
  it.each([
    `fs.openSync('/dev/tty', fs.constants.O_NONBLOCK)`,
    `fs.promises.writeFile('/dev/tty', '')`,
    `require('events').once(fs.createWriteStream('/dev/tty'), 'open')`,
  ])('fails only the call of a package, but the run for the user: %s', async (call) => {
    const code = `const fs = require('fs'); module.exports = async () => { try { await ${call} } catch ({ code }) { return code } }`
    await using sim = await deployed(project({ 'node_modules/size/index.js': code, 'own.cjs': code }))
    expect(await sim.call('m0', ({ require }) => require('size')())).toBe('ENXIO')
    expect(warnings).toEqual([expect.stringContaining('size')])
    expect(await outcomeOf(() => sim.call('m0', ({ require }) => require('./own.cjs')()))).toBe('SIMULATION_OUTSIDE')
  })

  it('only warns of a read', async () => {
    await using sim = await deployed(project())
    expect(await sim.call('m0', () => outcomeOf(() => read('/dev/tty')))).toBe('ENXIO')
    expect(warnings).toEqual([expect.stringContaining('/dev/tty')])
  })
})
