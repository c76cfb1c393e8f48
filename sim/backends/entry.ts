import { extname } from 'node:path'

/** The URL of a module, given without its extension: that differs between the sources and the build. */
export function moduleUrl(path: string, parentUrl: string): string {
  return new URL(path + extname(new URL(parentUrl).pathname), parentUrl).href
}
