/** Decides for each call of a process whether its host's disk answers, or what is outside it. */
import fs from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import type { SimulatedNode } from '../answers.ts'
import { type FileCall, Files, followsLink, isSimulated, type Operation, READING } from './files.ts'
import { type Layer, layerOf } from './layer.ts'
import { onlyReads, OutsideFiles } from './outside.ts'
import { isPath, pathTo, systemPathOf, textOfPath } from './values.ts'
import { hasOwnDirectory } from './working-directory.ts'

type Given = readonly unknown[]

export class FileRouter {
  readonly #node: SimulatedNode
  readonly #real: (name: FileCall, given: Given) => unknown
  readonly #disk: Files
  readonly #outside: OutsideFiles
  readonly #layer: Layer

  /** `real` calls Node's own synchronous function. */
  constructor(node: SimulatedNode, real: (name: FileCall, given: Given) => unknown) {
    this.#node = node
    this.#real = real
    this.#disk = new Files(node)
    this.#outside = new OutsideFiles(node)
    this.#layer = layerOf(node.host.process.disk)
  }

  /** `given` is normalized and valid. */
  operation(name: FileCall, given: Given): Operation<unknown> {
    const [subject] = given
    const isNameless = subject === '' && !READING.some((reading) => reading === name)
    // The first argument of these two may name a real file.
    if (name === 'copyFile' || name === 'symlink' || isNameless) return this.#onDisk(name, given)
    if (this.#node.host.control.program !== undefined) {
      if (typeof subject === 'number') return this.#onDescriptor(name, subject, given)
      if (isPath(subject) && subject !== '') return this.#onPath(name, textOfPath(subject), given)
    }
    return isSimulated(subject) ? this.#onDisk(name, given) : this.#onOutside(name, given)
  }

  #onPath(name: FileCall, path: string, given: Given): Operation<unknown> {
    const layer = this.#layer
    if (!layer.isInUse && isSimulated(path)) return this.#onDisk(name, given)
    const [, options] = given
    const reads = onlyReads(name, options)
    // A listing depends on the directories below, and its entries repeat the path as it was given.
    const listsHere =
      name === 'readdir' &&
      ((layer.isInUse && Object(options).recursive) || (hasOwnDirectory(this.#node) && !isAbsolute(path)))
    if ((reads && !listsHere && !layer.isInUse) || systemPathOf(path) !== undefined) return this.#onOutside(name, given)
    const { place, isReal } = layer.lookUp(resolve(path), followsLink(name))
    const device = systemPathOf(pathTo(place))
    if (device !== undefined) return this.#onOutside(name, given.with(0, device))
    return reads && isReal && !listsHere ? this.#onOutside(name, given) : this.#onDisk(name, given)
  }

  /** A real file that is open for reading moves to the layer when it changes there, or is synced. */
  #onDescriptor(name: FileCall, descriptor: number, given: Given): Operation<unknown> {
    const reads = onlyReads(name, given[1])
    if (!this.#disk.isOpen(descriptor) && (this.#layer.isInUse || !reads)) {
      const opened = this.#outside.openedAs(descriptor)
      const entry = opened && this.#layer.image.entryAt(opened.path)
      if (opened !== undefined && entry !== undefined && !(reads && entry.isPristine)) {
        this.#layer.isInUse = true
        this.#disk.adopt(descriptor, { entry, flags: fs.constants.O_RDONLY, position: opened.position })
      }
    }
    if (isSimulated(descriptor)) return this.#onDisk(name, given)
    if (!this.#disk.isOpen(descriptor)) return this.#onOutside(name, given)
    return name === 'close' ? this.#closeBoth(given) : this.#onDisk(name, given)
  }

  *#closeBoth(given: Given): Operation<unknown> {
    yield* this.#onDisk('close', given)
    return yield* this.#onOutside('close', given)
  }

  #onDisk(name: FileCall, given: Given): Operation<unknown> {
    return (this.#disk[name] as (...given: Given) => Operation<unknown>)(...given)
  }

  *#onOutside(name: FileCall, given: Given): Operation<unknown> {
    return yield { takes: 'nothing', make: this.#outside.prepare(name, given, (...passed) => this.#real(name, passed)) }
  }
}
