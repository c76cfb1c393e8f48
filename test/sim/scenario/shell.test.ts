import { describe, expect, it } from 'vitest'
import { shellPath, shellWord } from '../../../sim/scenario/shell.ts'
import { pretendPlatform } from '../../pretend-platform.ts'

describe('A printed command', () => {
  it.each([
    ['linux', 'my files/a.json', "'my files/a.json'"],
    ['darwin', String.raw`a\b.json`, String.raw`'a\b.json'`],
    ['win32', String.raw`C:\Temp\a.json`, 'C:/Temp/a.json'],
    ['win32', String.raw`C:\Local Temp\a.json`, '"C:/Local Temp/a.json"'],
    ['win32', String.raw`\\server\share\a.json`, '//server/share/a.json'],
    ['win32', '-a.json', './-a.json'],
  ] as const)('on %s has the file %s as %s', (platform, file, printed) => {
    pretendPlatform(platform)
    expect(shellPath(file)).toBe(printed)
  })

  it.each([
    ['', '""'],
    ['@m0:A', '"@m0:A"'],
    ['{"a":1}', '"{""a"":1}"'],
    ['a\\b\\', '"a\\b\\\\"'],
    ['5% of 10%', '"5% of 10%"'],
    ['a%OS%b', '"a"%"OS%b"'],
  ])('on Windows has the word %j as %s', (word, printed) => {
    pretendPlatform('win32')
    expect(shellWord(word)).toBe(printed)
  })
})
