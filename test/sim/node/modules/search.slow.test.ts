/** Where `require` looks, which handler loads the file, and which module is the main one. */
import { delimiter, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'
import { deployed, outcomeOf, project } from '../projects.ts'
import { expectSameOutput } from '../real-node.ts'

answersNode()

const PRELUDE = `const Module = require('module'), fs = require('fs'), { join, basename, delimiter } = require('path')
  process.chdir(__dirname)
  const show = (...names) => console.log(names.map((name) => { try { return require(name) } catch (error) { return error.code } }))
`

/** Each file exports its own path. */
function named(...paths: string[]): Record<string, string> {
  return Object.fromEntries(paths.map((path) => [path, `module.exports = '${path}'`]))
}

const FILES = {
  ...named('node_modules/settings/index.js', 'src/settings.js', 'src/events.js', 'src/models/user.js', 'src/both.js'),
  ...named('lib/both.js', 'lib/last.js', 'lib/mapped/open.js', 'lib/mapped/closed.js', 'lib/old/start.js'),
  'lib/mapped/package.json': '{ "exports": "./open.js" }',
  'lib/old/package.json': '{ "main": "start" }',
  'lib/asks.js': `module.exports = require('settings')`,
}

describe('NODE_PATH', () => {
  it('comes after built-in modules and packages, and only for require', async () => {
    const main = `${PRELUDE}
      show('settings', 'models/user', 'both', 'last', 'mapped', 'mapped/closed.js', 'old', 'none', './last')
      console.log(typeof require('events'), basename(require.resolve('last', { paths: ['src'] })))
      console.log(Module.globalPaths.slice(0, 2), require.resolve.paths('last').includes(join(__dirname, 'lib')))
      console.log(Module.createRequire(__filename)('last'))
      import('last').catch(({ code }) => console.log(code))`
    const printed = await expectSameOutput({ 'main.cjs': main, ...FILES }, (folder) => ({
      NODE_PATH: [join(folder, 'src'), '', 'lib'].join(delimiter),
    }))
    expect(printed).toContain('src/models/user.js')
  })

  it('is read again only by Module._initPaths', async () => {
    const main = `${PRELUDE}
      process.env.NODE_PATH = 'src'; show('both')
      Module._initPaths(); show('both')
      process.env.NODE_PATH = 'lib'; Module._initPaths(); show('last', 'models/user')`
    await expectSameOutput({ 'main.cjs': main, ...FILES })
  })

  it('finds what the host has written', async () => {
    const main = `${PRELUDE}
      fs.writeFileSync('src/last.js', 'module.exports = 1'); fs.writeFileSync('lib/fresh.js', 'module.exports = 2')
      show('last', 'fresh', 'both')`
    await expectSameOutput({ 'main.cjs': main, ...FILES }, () => ({ NODE_PATH: `src${delimiter}lib` }))
  })

  it('belongs to one host', async () => {
    const folder = project(FILES)
    await using sim = new Simulation({
      seed: 1,
      members: ['src', 'lib', 'none'],
      program: (name) => ({ entry: join(folder, 'entry.cjs'), env: { NODE_PATH: name } }),
    })
    await sim.run(10)
    const found = []
    for (const name of sim.hosts) found.push(await outcomeOf(() => sim.call(name, (own) => own.require('both'))))
    expect(found).toEqual(['src/both.js', 'lib/both.js', 'MODULE_NOT_FOUND'])
  })

  it('leads a TypeScript file to other sources', async () => {
    const files = { 'asks.cts': '', 'src/models/user.ts': '' }
    await using sim = await deployed(project(files), { env: { NODE_PATH: 'src' } })
    const found = await sim.call('m0', ({ require }) =>
      require('module').createRequire(require.resolve('./asks.cts')).resolve('models/user'),
    )
    expect(found).toMatch(/user\.ts$/)
  })
})

it.each(
  Object.entries({
    'a folder is added to module.paths': `module.paths.push(join(__dirname, 'lib')); module.paths.unshift(join(__dirname, 'src'))
      show('settings', 'last', 'asks', 'events/')`,
    'Module._nodeModulePaths is replaced, as by module-alias': `const usual = Module._nodeModulePaths
      Module._nodeModulePaths = (from) => [join(__dirname, 'src'), ...usual(from)]
      show('settings', './lib/asks')
      console.log(Module.createRequire(__filename)('both'), basename(require.resolve('both', { paths: ['.'] })))`,
    'createRequire gets a directory': `require.extensions['.yaml'] = () => {}
      const inLib = Module.createRequire(join(__dirname, 'lib') + '/')
      console.log(inLib('./last'), inLib.resolve.paths('last')[0] === join(__dirname, 'lib', 'node_modules'))`,
    'Module._resolveLookupPaths is replaced': `const usual = Module._resolveLookupPaths
      Module._resolveLookupPaths = (request, parent) => [...usual(request, parent), join(__dirname, 'lib')]
      show('last')`,
    'the parent is a plain object, as in resolve-from': `const filename = join(__dirname, 'noop.js')
      for (const paths of [Module._nodeModulePaths(__dirname), [join(__dirname, 'src')]])
        console.log(Module._resolveFilename('settings', { id: filename, filename, paths }))`,
  }),
)('require searches as Node does if %s', async (_, source) => {
  await expectSameOutput({ 'main.cjs': PRELUDE + source, ...FILES })
})

it("Added folders come after a package's imports and its own name", async () => {
  await expectSameOutput({
    'main.cjs': `${PRELUDE} module.paths.unshift(join(__dirname, 'src')); show('app', 'app/none', '#own', '#none', '#package')`,
    'package.json':
      '{ "name": "app", "exports": "./own.js", "imports": { "#own": "./own.js", "#package": "settings" } }',
    ...named('own.js', 'src/app.js'),
    ...FILES,
  })
})

describe('A registered extension', () => {
  it('is tried after the usual ones, and before a folder', async () => {
    await expectSameOutput({
      'main.cjs': `${PRELUDE} show('./query')
        require.extensions['.sql'] = (module, file) => { module.exports = fs.readFileSync(file, 'utf8') }
        fs.writeFileSync('written.sql', 'written')
        show('./query', './twice', './near', './folder', 'queries/all', './written', './none')`,
      ...named('query.sql', 'twice.sql', 'twice.js', 'near.sql', 'near/index.js', 'folder/index.sql'),
      ...named('node_modules/queries/all.sql'),
    })
  })

  it('loads the files with its whole ending, and the handler of .js gets unknown ones', async () => {
    await expectSameOutput({
      'main.cjs': `${PRELUDE} const usual = require.extensions['.js']
        require.extensions['.page.js'] = (module) => { module.exports = 'page' }
        require.extensions['.js'] = (module, file) => { usual(module, file); module.exports += ' hooked' }
        show('./a.page.js', './.page.js', './b.cjs', './bare')`,
      ...named('a.page.js', '.page.js', 'b.cjs', 'bare'),
    })
  })

  it('gets TypeScript files, unless ts-node would check the types of the compiled code', async () => {
    const transformSync = `exports.transformSync = (text) => ({ code: text.replace(': number', '') })`
    const source = 'const value: number = 1; module.exports = value'
    const files = {
      'node_modules/esbuild/index.js': transformSync,
      'zero.ts': source,
      'one.ts': source,
      'two.ts': source,
    }
    await using sim = await deployed(project(files))
    const loaded = await sim.call('m0', ({ require }) => {
      const hook = (module) => (module.exports = 'hooked')
      require.extensions['.js'] = hook
      const unregistered = require('./zero.ts')
      require.extensions['.ts'] = hook
      const registered = require('./one')
      require('process')[Symbol.for('ts-node.register.instance')] = {}
      return [unregistered, registered, require('./two')]
    })
    expect(loaded).toEqual([1, 'hooked', 1])
  })
})

describe('The main module', () => {
  const library = 'console.log(process.mainModule?.filename, process.mainModule === require.main)'

  it.each([
    ['main.cjs', `require('./library.cjs'); console.log(process.mainModule === module)`],
    ['main.mjs', `import './library.cjs'`],
  ])('is process.mainModule if it is CommonJS: %s', async (entry, source) => {
    await expectSameOutput({ [entry]: source, 'library.cjs': library })
  })

  it('changes when a launcher calls Module.runMain, after its preloads', async () => {
    await expectSameOutput({
      'launcher.cjs': `${PRELUDE} Module._preloadModules(['./preload']); Module._preloadModules(undefined)
        process.argv[1] = join(__dirname, 'tool'); Module.runMain(); console.log(require.main === module, process.mainModule === module)
        try { Module.runMain(join(__dirname, 'none')) } catch ({ code }) { console.log(code) }`,
      'preload.js': `console.log('preloaded')`,
      'tool.js': `console.log(require.main === module, module.id, module.parent); require('./library.cjs')`,
      'library.cjs': library,
    })
  })

  it('may be an ES module with a top-level await', async () => {
    await expectSameOutput({
      'launcher.cjs': `${PRELUDE} Module.runMain('tool.mjs')`,
      'tool.mjs': `await new Promise((resolve) => setTimeout(resolve, 5)); console.log(import.meta.main ?? true)`,
    })
  })

  it('fails the run if a launcher starts it and it throws', async () => {
    const folder = project({
      'launcher.cjs': `${PRELUDE} Module.runMain('tool.mjs')`,
      'tool.mjs': 'await 1; null.tool',
    })
    await expect(deployed(folder, { entry: 'launcher.cjs' })).rejects.toThrow("reading 'tool'")
  })
})
