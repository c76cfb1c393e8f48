/** The pages of the manual: every Markdown file of the repository outside `test`. */
import { posix } from 'node:path'
import { read, repositoryFiles } from '../repository.ts'

export const PAGES: readonly string[] = repositoryFiles().filter((path) => /^(?!test\/).*\.md$/.test(path))

/** Without code blocks, in which nothing is a heading or a link. */
function proseOf(path: string): string {
  return read(path).replaceAll(/^```[^]*?^```$/gm, '')
}

/** A page's headings, spelled as GitHub spells their anchors. */
export function anchorsOf(path: string): readonly string[] {
  const headings = [...proseOf(path).matchAll(/^#+ (.*)$/gm)].map((match) => match[1] as string)
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w\s-]/g, '')
      .replaceAll(' ', '-'),
  )
}

/** A page's relative links, with `file` relative to the repository. */
export function linksOf(path: string): readonly { file: string; anchor: string | undefined }[] {
  return [...proseOf(path).matchAll(/\]\((?!\w+:)([^)\s#]*)(?:#([^)\s]+))?\)/g)].map(([, to, anchor]) => {
    return { file: to ? posix.join(posix.dirname(path), to) : path, anchor }
  })
}
