import { expect, it } from 'vitest'
import { wrapMethod } from '../../src/net/wrap.ts'

function greeter() {
  const holder = {
    name: 'ada',
    greet(word) {
      return `${word} ${this.name}`
    },
  }
  const wrap = (mark) => wrapMethod(holder, 'greet', (_self, _args, proceed) => [proceed(), mark].join(''))
  return { holder, original: holder.greet, wrap }
}

it.each([
  ['inner', 0, 'hello ada?'],
  ['outer', 1, 'hello ada!'],
])('The method is restored if the %s wrapper finishes first', (_, first, between) => {
  const { holder, original, wrap } = greeter()
  const restores = [wrap('!'), wrap('?')]
  expect(holder.greet('hello')).toBe('hello ada!?')
  restores[first]()
  expect(holder.greet('hello')).toBe(between)
  restores[1 - first]()
  expect(holder.greet).toBe(original)
})

it('A wrapper of other code stays', () => {
  const { holder, wrap } = greeter()
  const restore = wrap('!')
  const beneath = holder.greet
  holder.greet = (word) => beneath.call(holder, word).toUpperCase()
  restore()
  expect(holder.greet('hello')).toBe('HELLO ADA')
})
