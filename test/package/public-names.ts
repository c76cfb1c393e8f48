/** Lists what an editor can show of the built package: each export, and the members of every type that those refer to. */
import { posix } from 'node:path'
import { parseSync } from 'rolldown/utils'
import { read } from '../repository.ts'

export interface PublicName {
  /** The source file that declares it. */
  readonly file: string
  /** With the names around it, such as `Topic.subscribe`. */
  readonly name: string
  /** The text of its TSDoc comment, or `''`. */
  readonly comment: string
  readonly isOptional: boolean
}

const MEMBERS = new Set(['TSPropertySignature', 'TSMethodSignature', 'PropertyDefinition', 'MethodDefinition'])

/** The node types that refer to a declaration, and the field that names it. */
const REFERENCES = {
  TSTypeReference: 'typeName',
  TSTypeQuery: 'exprName',
  TSInterfaceHeritage: 'expression',
  ClassDeclaration: 'superClass',
}

function parseModule(path) {
  const text = read(path)
  const { program, comments, errors } = parseSync(path, text)
  if (errors.length > 0) throw new Error(`Cannot parse ${path}: ${errors[0].message}`)
  // Key: where the code after the comment starts.
  const docs = new Map(
    comments
      .filter(({ type, value }) => type === 'Block' && value.startsWith('*'))
      .map(({ value, end }) => [end + text.slice(end).search(/\S/), value.replaceAll(/^\s*\*/gm, '').trim()]),
  )
  const module = { path, docs, declarations: [], links: new Map(), exports: [], loads: [], augmentations: [] }
  for (const statement of program.body) addStatement(module, statement)
  return module
}

function addStatement(module, statement) {
  const { type, source, specifiers = [], start } = statement
  if (type === 'ExportAllDeclaration' || type === 'ExportDefaultDeclaration') {
    throw new Error(`${module.path} has an ${type}, which this test cannot follow`)
  }
  const from = source ? resolve(module.path, source.value) : module.path
  if (source && from !== undefined) module.loads.push(from)
  for (const { local, imported, exported } of specifiers) {
    const link = { path: from, name: (imported ?? local).name }
    if (exported) module.exports.push(exported.name)
    if (source || exported.name !== local.name) module.links.set((exported ?? local).name, link)
  }
  const declaration = statement.declaration ?? statement
  for (const node of declaration.declarations ?? [declaration]) {
    // The overloads for node:events add no name.
    if (node.id?.value === 'node:events') continue
    if (node.type === 'TSModuleDeclaration') module.augmentations.push(node)
    else if (node.id) module.declarations.push({ node, start })
    if (statement.declaration) module.exports.push(node.id.name)
  }
}

/** Undefined for another package. */
function resolve(importer, specifier) {
  if (!specifier.startsWith('.')) return undefined
  return posix.join(posix.dirname(importer), specifier).replace(/\.[jt]s$/, '.d.ts')
}

function keyOf({ key }) {
  return key.name ?? key.value ?? `[${key.object.name}.${key.property.name}]`
}

/** The strings of a union of literals, or undefined for any other type. */
function literalsOf(node) {
  const values = (node.types ?? [node]).map(({ literal }) => literal?.value)
  return values.includes(undefined) ? undefined : values
}

/** For `T['a']` and `Pick<T, 'a'>`, which expose only some members of `T`. */
function selectionOf(node) {
  if (node.type === 'TSIndexedAccessType') return { target: node.objectType, keys: literalsOf(node.indexType) }
  if (node.typeName?.name !== 'Pick') return {}
  const [target, keys] = node.typeArguments.params
  return { target, keys: literalsOf(keys) }
}

class Walk {
  /** Key: file and position. */
  names = new Map()
  #modules = new Map()
  #visited = new Set()

  constructor(entries) {
    const loaded = new Set(entries)
    for (const path of loaded) {
      this.#modules.set(path, parseModule(path))
      for (const next of this.#modules.get(path).loads) loaded.add(next)
    }
    for (const path of entries) {
      for (const name of this.#modules.get(path).exports) this.#addExport({ path, name })
    }
    for (const module of this.#modules.values()) {
      const merged = module.augmentations.flatMap(({ body }) => body.body)
      // These are registries, of which only the values are public.
      for (const member of merged.flatMap(({ body }) => body.body)) this.#visit(module, member.typeAnnotation, [])
    }
  }

  /** A function has one declaration for each overload. */
  #declarationsOf({ path, name }) {
    const module = this.#modules.get(path)
    if (module === undefined) return []
    const own = module.declarations.filter(({ node }) => node.id.name === name)
    if (own.length === 0 && module.links.has(name)) return this.#declarationsOf(module.links.get(name))
    return own.map((declaration) => ({ module, ...declaration }))
  }

  #addExport(link) {
    for (const { module, node, start } of this.#declarationsOf(link)) this.#add(module, { start }, [node.id.name])
    this.#follow(link)
  }

  #add({ path, docs }, { start, optional }, names) {
    this.names.set(`${path} ${start}`, {
      file: path.replace(/^dist\/(.*)\.d\.ts$/, '$1.ts'),
      name: names.join('.'),
      comment: docs.get(start) ?? '',
      isOptional: optional === true,
    })
  }

  #follow(link, keys) {
    for (const { module, node, start } of this.#declarationsOf(link)) {
      const visit = `${module.path} ${start} ${keys}`
      if (this.#visited.has(visit)) continue
      this.#visited.add(visit)
      this.#visit(module, node, [node.id.name], keys)
    }
  }

  /** With `keys`, it skips all other members. */
  #visit(module, node, names, keys) {
    if (typeof node !== 'object' || node === null) return
    if (MEMBERS.has(node.type)) return this.#visitMember(module, node, names, keys)
    // An editor never shows the key of `{ key: T }['key']`, only `T`.
    if (node.type === 'TSIndexedAccessType' && node.objectType.type === 'TSTypeLiteral') {
      return this.#visit(module, node.objectType.members.map(Object.values), names)
    }
    const selection = selectionOf(node)
    if (selection.keys !== undefined) return this.#visit(module, selection.target, names, selection.keys)
    if (node.type === 'TSImportType') {
      this.#follow({ path: resolve(module.path, node.source.value), name: node.qualifier?.name }, keys)
    }
    const reference = node[REFERENCES[node.type]]
    if (reference) this.#follow({ path: module.path, name: reference.name }, keys)
    for (const child of Object.values(node)) this.#visit(module, child, names, keys)
  }

  #visitMember(module, member, owners, keys) {
    if (member.key.type === 'PrivateIdentifier' || member.accessibility === 'private') return
    if (keys !== undefined && !keys.includes(keyOf(member))) return
    const names = [...owners, keyOf(member)]
    this.#add(module, member, names)
    for (const child of Object.values(member)) this.#visit(module, child, names)
  }
}

/** Reads the declarations in `dist`, from every entry point of package.json. */
export function publicNames(): readonly PublicName[] {
  const { exports } = JSON.parse(read('package.json'))
  const entries = Object.values(exports).flatMap(({ types }) => (types ? [posix.normalize(types)] : []))
  return [...new Walk(entries).names.values()]
}
