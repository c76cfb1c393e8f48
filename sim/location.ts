/** Where the simulator's files are. The build keeps this module in a file of its own, while others move into chunks. */
import { extname } from 'node:path'

/** The folder `sim` of the sources, or of the build. */
export const SIMULATOR_URL: URL = new URL('.', import.meta.url)

/** A module that is started by its path. Give that without the extension, which differs between the sources and the build. */
export function simulatorModule(path: string): URL {
  return new URL(path + extname(new URL(import.meta.url).pathname), SIMULATOR_URL)
}
