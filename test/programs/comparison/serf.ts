import { ORDINARY_KEY, ordinaryMetadata } from '../../ordinary.ts'

/** Gives a serf agent the name and key of an ordinary member, and its metadata as tags. */
export function ordinarySerfFlags(name: string): string[] {
  const tags = Object.entries(ordinaryMetadata(name)).map(([tag, value]) => `-tag=${tag}=${value}`)
  return [`-node=${name}`, `-encrypt=${ORDINARY_KEY}`, ...tags]
}
