import { describe, expect, it } from 'vitest'
import { UsageError } from '../../src/cli/command.ts'
import { Cluster } from '../../src/index.ts'

// In base64 the first key begins with two slashes.
const [first, second] = [Buffer.alloc(32, 0xab).fill(0xff, 0, 2), Buffer.alloc(32, 'x')]
const [base64, hex] = [first.toString('base64'), second.toString('hex')]
const fingerprintsOf = (keys) => new Cluster({ keys }).keys.fingerprints

describe('Keys', () => {
  it.each([
    `${base64}\n${hex}\n`,
    `${base64}, 0x${hex.toUpperCase()}`,
    `# prod\r\n\r\n${base64} # new\r\n${hex}#old\r\n`,
    `// prod\n;${'A'.repeat(43)}=\n${base64}\r${hex}`,
    `export ROLLCALL_KEY="${base64} ${hex}"\n`,
    `["${base64}","${hex}"]`,
  ])('are read in order from %j, in every encoding', (content) => {
    const marked = `\ufeff${content}`
    const utf16 = [Buffer.from(marked, 'utf16le'), Buffer.from(marked, 'utf16le').swap16()]
    for (const file of [content, marked, Buffer.from(content), Buffer.from(marked), ...utf16])
      for (const keys of [file, [file, '']]) expect(fingerprintsOf(keys)).toEqual(fingerprintsOf([first, second]))
  })

  it.each([`${base64}\r\n`, `# prod\n${hex}`, '# key goes here\n', hex.slice(0, 16)])(
    'are refused in UTF-16 without a byte order mark, even if that has 32 bytes: %j',
    (text) => {
      for (const keys of [Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
        expect(() => new Cluster({ keys })).toThrow('UTF-16 without a byte order mark')
    },
  )

  it.each([
    Buffer.from('# paste the cluster key in here\n'),
    Buffer.from('; key\r\n\r\n// goes here'.padEnd(32)),
    Buffer.from('\ufeff# Schlüssel hier einfügen.\n'),
    Buffer.from('\ufeff# key goes here', 'utf16le'),
    Buffer.from('\ufeff# key goes here', 'utf16le').swap16(),
  ])('are not made of a comment that has 32 bytes (%#)', (file) => {
    expect(file).toHaveLength(32)
    expect(() => new Cluster({ keys: file })).toThrow('only comments')
    expect(() => new Cluster({ keys: base64 }).keys.add(file)).toThrow('only comments')
  })

  it.each([
    Buffer.alloc(32, '#'),
    Buffer.alloc(32, '\n'),
    Buffer.from('#1 correct horse battery staple!'),
    Buffer.from('#kT9!vQ2'.repeat(4)),
    Buffer.alloc(32, 0xab).fill('# ', 0, 2),
    Buffer.alloc(32, 0x4e).fill('#\0 \0', 0, 4),
  ])('take 32 bytes as a raw key, even if they begin like a comment (%#)', (raw) => {
    expect(fingerprintsOf(raw)).toEqual(fingerprintsOf([raw.toString('base64')]))
  })

  it.each([[''], [['']], ['\n'], ['# none yet'], [Buffer.alloc(0)], [[undefined]], [`${hex.slice(1)}\n${base64}`]])(
    'never skip an empty or damaged secret: %j',
    (keys) => {
      expect(() => new Cluster({ keys })).toThrow(expect.objectContaining({ code: 'ROLLCALL_KEY' }))
    },
  )

  it('are rotated in the same forms, one at a time', () => {
    const { keys } = new Cluster({ keys: base64 })
    expect(() => keys.add(`${base64}\n${hex}`)).toThrow('a list of 2 entries')
    keys.add(Buffer.from(`# next\n${hex}\n`))
    keys.use(hex)
    keys.setSealing('SEND')
    expect([keys.fingerprints, keys.sealing]).toEqual([fingerprintsOf([second, first]), 'send'])
  })

  it('in hex are redacted from CLI errors', () => {
    for (const key of [hex, `0x${hex}`]) expect(new UsageError(`--key-file ${key}`).message).not.toContain(hex)
  })
})

describe('Wrong key text', () => {
  it.each(['', ' \n', '""', Buffer.alloc(0), Buffer.from('\r\n')])(
    'says how to get a key if it is empty: %j',
    (keys) => {
      expect(() => new Cluster({ keys })).toThrow(/empty.*openssl rand/)
      expect(() => new Cluster().keys.add(keys)).toThrow(/empty.*openssl rand/)
    },
  )

  it('is refused above 1 MiB', () => {
    const full = `${base64}\n#`.padEnd(2 ** 20, '-')
    expect(fingerprintsOf(full)).toEqual(fingerprintsOf(first))
    for (const keys of [`${full}-`, Buffer.from(`${full}-`), [hex, `${full}-`]])
      expect(() => new Cluster({ keys })).toThrow(/more than 1 MiB/)
  })
})
