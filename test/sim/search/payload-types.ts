/** The type of the payload of `call`. This file is only compiled, against the built declarations. */
import { expectTypeOf } from 'vitest'
import { checkProperty, type JsonData, type play, type PropertyOptions } from 'rollcall/sim'

const send = (data: JsonData) => data
const service = () => ({ put: (key: string, value: number) => `${key}${value}` })
type Service = ReturnType<typeof service>
type Operation = { op: 'put'; key: string; value: number } | { op: 'get'; key: string }

// It has the type of calls.
void checkProperty({ service, calls: ['a', 'b'], call: (_, key) => expectTypeOf(key).toEqualTypeOf<string>() })
void checkProperty({ call: (_, key) => expectTypeOf(key).toEqualTypeOf<'a' | 'b'>(), calls: ['a', 'b'] as const })
void checkProperty({ service, calls: [{ key: 'a', value: 1 }], call: (own, { key, value }) => own.put(key, value) })
void checkProperty({
  calls: [{ key: 'a', value: 1 }, { key: 'b' }],
  call: (_, { key, value = 0 }) => key.repeat(value),
})
const calls: Operation[] = [{ op: 'get', key: 'a' }]
void checkProperty({ calls, call: (_, what) => expectTypeOf(what).toEqualTypeOf<Operation>() })
// @ts-expect-error A payload must fit into a scenario file.
void checkProperty({ calls: [() => 1], call: () => {} })
// @ts-expect-error These are no numbers.
void checkProperty({ calls: ['a'], call: (_, count: number) => count })

// It is JsonData where no calls tell more.
void checkProperty<Service>({ service, calls: ['a'], call: (_, what) => expectTypeOf(what).toEqualTypeOf<JsonData>() })
void checkProperty({ replay: 'scenario.json', call: (_, what) => expectTypeOf(what).toEqualTypeOf<JsonData>() })
void checkProperty({ calls: [], call: (_, what) => expectTypeOf(what).toEqualTypeOf<JsonData>() })
const options: PropertyOptions<Service, { zone: string }> = { service, calls: [1], call: (_, what) => send(what) }
void checkProperty({ ...options, calls: ['a'] })
expectTypeOf(options).toExtend<Parameters<typeof play<Service, { zone: string }>>[1]>()
const untyped: NonNullable<Parameters<typeof checkProperty>[0]> = {}
untyped.calls?.map(send)

// It can still be annotated, cast, compared and passed on as JsonData.
void checkProperty({ calls: ['a'], call: (_, what: JsonData) => what })
void checkProperty({ calls: ['a'], call: (_, what: unknown) => what })
void checkProperty({ calls: ['a', 'b'], call: (_, what) => what === 'c' })
void checkProperty({ calls: ['a', 1, null, true, ['b']], call: (_, what) => send(what) })
void checkProperty({ calls: [['a', 1]], call: (_, what) => what as [string, number] })
void checkProperty({ calls: [{ op: 'get', key: 'a' }], call: (_, what) => what as Operation })
void checkProperty({
  calls: [
    { op: 'put', key: 'a', value: 1 },
    { op: 'get', key: 'a' },
  ],
  call: (_, what) => [send(what), what as Operation, what as Record<string, string>],
})
