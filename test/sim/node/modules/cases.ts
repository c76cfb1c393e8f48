/** Small programs, by file name. The first file is the entry. Each must print the same on real Node and on a simulated host. */
export const CASES: Record<string, Record<string, string>> = {
  'live, read-only bindings': {
    'main.mjs': `import { count, add, self } from './state.mjs'; import * as all from './state.mjs'
      add()
      try { count = 5 } catch (error) { console.log(error.name) }
      console.log(count, all.count, self(), this, typeof require, { add() { return 7 } }.add(), Object.keys(all))`,
    'state.mjs': 'export let count = 0; export function add() { count++ } export function self() { return this }',
  },
  'every form of export': {
    'main.mjs': `import made, * as all from './all.mjs'; console.log(made.name, JSON.stringify(all))`,
    'all.mjs': `#!/usr/bin/env node
      export const a = [1, 2].length, { b, c: [d = 4, , ...e], ['f']: g, ...h } = { b: 2, c: [], f: 3, z: 1 }
      let hidden = 1, other = 2
      if (a) /export const no = '/.test(\`\${{ import: 1 }.import} import('x') \${\`}\`}\`)
      export var half = a / 2, quarter = half / 2
      export { other as 'a name' }; export * from './one.mjs'; export * from './two.cjs'; export * as one from './one.mjs'
      export default class {}
      [hidden] = [2]`,
    'one.mjs': 'export const ambiguous = 1, first = 1; export default 5',
    'two.cjs': 'exports.ambiguous = 2; exports.second = 2',
  },
  cycles: {
    'main.mjs': `import './other.mjs'; import './a.cjs'; export function hoisted() { return 1 } export const late = 2`,
    'other.mjs': `import { hoisted, late } from './main.mjs'; try { late } catch (error) { console.log(hoisted(), error.name) }`,
    'a.cjs': `exports.early = 1; require('./b.cjs'); exports.late = 2`,
    'b.cjs': `console.log(Object.keys(require('./a.cjs')), require.main)`,
  },
  'top-level await': {
    'main.mjs': `import { value } from './slow.mjs'; import './quick.mjs'; console.log(value)`,
    'slow.mjs': `console.log('slow'); export const value = await (new Promise((resolve) => setTimeout(resolve, 5, 'late')))`,
    'quick.mjs': `console.log('quick')`,
  },
  'a CommonJS entry': {
    'main.cjs': `console.log(require.main === module, module.id, module.parent, this === exports, __filename, require('./data').n++)
      Promise.resolve().then(() => console.log('promise')); process.nextTick(() => console.log('tick'))
      delete require.cache[require.resolve('./data')]
      const esm = require('./esm.mjs')
      console.log(require('./data').n, esm.__esModule, esm === require('./esm.mjs'))
      try { require('./async.mjs') } catch (error) { console.log(error.code) }
      setTimeout(async () => {
        console.log((await import('./esm.mjs')).default === esm.default)
        console.log((await new Function('name', 'return import(name)')('./esm.mjs')).default === esm.default)
      }, 5)`,
    'data.json': '{ "n": 1 }',
    'esm.mjs': 'export default {}',
    'async.mjs': 'await 1',
  },
  'package maps, types and re-exports': {
    'main.js': `import { createRequire } from 'node:module'; import dual from 'dual'; import deep from 'dual/deep/esm'
      import { named } from 'legacy'; import own from '#own'; import self from 'app'; import data from './package.json' with { type: 'json' }
      console.log(dual, deep, createRequire(import.meta.url)('dual'), named, own === self, own === (await import('./own.js?2')).default, data.name)
      console.log(import.meta.url, import.meta.dirname, import.meta.filename, import.meta.resolve('dual'), import.meta.resolve('./none'))
      for (const name of ['dual/deep/private', 'dual/esm.js', '#none', 'none', './own', './node_modules', 'node:none']) {
        await import(name).catch((error) => console.log(error.code))
      }
      console.log((await import('data:text/javascript,export default 1')).default)`,
    'package.json':
      '{ "name": "app", "type": "module", "exports": "./own.js", "imports": { "#own": { "browser": null, "node": "./own.js" } } }',
    'own.js': 'export default {}',
    'node_modules/dual/package.json': JSON.stringify({
      exports: {
        '.': { require: './cjs.js', import: ['invalid', './esm.js'] },
        './deep/*': './*.js',
        './deep/priv*': null,
      },
    }),
    'node_modules/dual/esm.js': `export default 'esm'`,
    'node_modules/dual/cjs.js': `module.exports = 'cjs'`,
    'node_modules/legacy/package.json': '{ "main": "lib" }',
    'node_modules/legacy/lib/index.js': `module.exports = require('./inner')`,
    'node_modules/legacy/lib/inner.js': 'exports.named = 1',
  },
  'modules that fail': {
    'main.mjs': `for (const name of ['throws', 'throws', 'syntax', 'name']) await import('./' + name + '.mjs').catch((error) => console.log(error.name))`,
    'throws.mjs': `console.log('once'); throw new RangeError()`,
    'syntax.mjs': 'export const = 1',
    'name.mjs': `import { none } from 'node:fs'`,
  },
  'globals and patched built-ins': {
    'main.cjs': `const fs = require('fs'), key = Symbol.for('registry')
      console.log(typeof counter, 'counter' in global, globalThis[key], fs[key], Reflect.extra, fs.existsSync('/none'), btoa('a'))
      global.counter = 1; counter++; Reflect.extra = 3; fs.existsSync = () => 4
      for (const holder of [globalThis, fs]) Object.defineProperty(holder, key, { value: 5 })
      const original = btoa
      globalThis.btoa = (text) => original(text) + '!'
      const { log } = console, { emit } = process
      console.log = (...values) => log('patched', ...values)
      process.emit = function (name, ...values) { return name === 'probe' ? 1 + emit.call(this, name) : emit.call(this, name, ...values) }
      process.marks = (process.marks ?? 0) + 1
      setTimeout(() => {
        console.log(counter++, global.counter, global[key], Reflect.extra, require('node:fs').existsSync(), btoa('a'))
        console.log(process.emit('probe'), process.marks, process.getBuiltinModule('module') === require('module'))
      }, 5)`,
  },
}
