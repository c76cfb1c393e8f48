import { describe, expect, it } from 'vitest'
import { arrayOf, type Check, flag, nearest, number, objectOf, oneOf, optional, printed, problemList, problemsOf, required } from '../../src/input/checks.ts'

const SCALE = number({ whole: true, atLeast: 1, atMost: 9 })
const BOX = objectOf({ width: required(SCALE), height: required(SCALE), lid: optional(flag) })

describe('A check', () => {
  it.each<[string, Check, readonly unknown[]]>([
    ['a whole number', SCALE, [1, 9]],
    ['a number', number({ whole: false, atLeast: 0, atMost: 1 }), [0, 0.5, 1]],
    ['a word', oneOf(['one', 'other']), ['one', 'other']],
    ['an array', arrayOf(SCALE, 'scales'), [[], [1, 2]]],
    ['an object', BOX, [{ width: 1, height: 2 }, { height: 2, width: 1, lid: undefined }, { width: 1, height: 2, lid: true }]],
  ])('of %s finds no problem with what it asks for', (_, check, values) => {
    for (const value of values) expect(problemsOf(value, check)).toEqual([])
  })

  it.each<[unknown, Check, readonly string[]]>([
    ['5', SCALE, ['it must be a whole number from 1 to 9; got "5"']],
    [5n, SCALE, ['it must be a whole number from 1 to 9; got 5']],
    [[5], SCALE, ['it must be a whole number from 1 to 9; got [5]']],
    ['none', oneOf(['one', 'other']), ['it must be one of "one", "other"; got "none"']],
    [{ length: 1 }, arrayOf(SCALE, 'scales'), ['it must be an array of scales; got {"length":1}']],
    [[], arrayOf(SCALE, 'scales', 1), ['it must be an array of scales, at least 1; got []']],
    [[], BOX, ['it must be an object with width, height, lid; got []']],
    [{ width: 0 }, BOX, ['width must be a whole number from 1 to 9; got 0', 'height must be a whole number from 1 to 9; got undefined']],
    [{ width: undefined, height: 1, lid: null }, BOX, ['width must be a whole number from 1 to 9; got undefined', 'lid must be true or false; got null']],
  ])('of %o says what is wrong with it, and what was received', (value, check, problems) => {
    expect(problemsOf(value, check)).toEqual(problems)
  })

  it('names each problem by its path', () => {
    const rooms = objectOf({ rooms: required(arrayOf(objectOf({ box: required(BOX) }), 'rooms')) })
    expect(problemsOf({ rooms: [{ box: { width: 1, height: 1 } }, { box: { width: 1, height: 12 } }] }, rooms))
      .toEqual(['rooms[1].box.height must be a whole number from 1 to 9; got 12'])
  })

  it('examines the holes of an array too', () => {
    expect(problemsOf(Array(1), arrayOf(flag, 'flags'))).toEqual(['[0] must be true or false; got undefined'])
  })
})

describe('A field that does not exist', () => {
  const problemWith = (written: object, names: readonly string[]): readonly string[] =>
    problemsOf(written, objectOf(Object.fromEntries(names.map((name) => [name, optional(flag)]))))

  it('is named with the one that was probably meant', () => {
    expect(problemWith({ widht: true }, ['width', 'height'])).toEqual(['widht is not an option, did you mean width?; got true'])
  })

  it('is named with all that exist where none is close', () => {
    expect(problemWith({ toString: 1 }, ['width', 'height'])).toEqual(['toString is not an option, only width, height; got 1'])
    expect(problemWith({ depth: 1 }, Array.from({ length: 13 }, (_, number) => `field${number}`))).toEqual([expect.stringMatching(/only field0, .*, field12; got 1$/)])
  })

  it('is named without its value where that may be a secret', () => {
    expect(problemWith({ kyes: 'abc' }, ['keys'])).toEqual(['kyes is not an option, did you mean keys?'])
  })
})

describe('The nearest word', () => {
  it.each([
    ['los', 'loss'], ['membrs', 'members'], ['mebmers', 'members'], ['sede', 'seed'], ['seeed', 'seed'], ['loss', 'loss'],
  ])('to %s is %s', (typed, meant) => {
    expect(nearest(typed, ['members', 'seed', 'loss', 'cut'])).toBe(meant)
  })

  it('is none where more than two letters are wrong, or none of a short word is right', () => {
    for (const typed of ['quorum', 'mmbrss', 'xyz', '']) expect(nearest(typed, ['members', 'cut'])).toBeUndefined()
  })

  it('is the first of two that are as near', () => {
    expect(nearest('set', ['sit', 'bet'])).toBe('sit')
  })
})

describe('A value in a message', () => {
  const round: Record<string, unknown> = {}
  round['self'] = round

  it.each<[unknown, string]>([
    ['a"b', '"a\\"b"'], [1, '1'], [-0, '0'], [10n, '10'], [undefined, 'undefined'], [null, 'null'], [true, 'true'],
    [Symbol('x'), 'Symbol(x)'],
    [[1, 'a'], '[1,"a"]'], [{ a: 1 }, '{"a":1}'], [() => {}, 'a function'], [round, 'an object'], [{ big: 1n }, 'an object'],
    [{ toJSON: () => undefined }, 'an object'],
  ])('is %o as %s', (value, text) => {
    expect(printed(value)).toBe(text)
  })

  it('is cut short where it is long', () => {
    expect(printed('x'.repeat(118))).toBe(`"${'x'.repeat(118)}"`)
    expect(printed('x'.repeat(119))).toBe(`"${'x'.repeat(116)}...`)
  })
})

it('A list of problems counts all, and shows only the first', () => {
  const message = problemList('it has', problemsOf(Array(100_000).fill(0), arrayOf(SCALE, 'scales')))
  expect(message).toMatch(/^it has 100000 problems:\n {2}\[0\] must[^]*\[49\] must.*\n {2}and 99950 more$/)
})
