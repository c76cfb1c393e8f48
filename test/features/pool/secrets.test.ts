import { expect, it } from 'vitest'
import { endpointWithoutSecrets, withoutSecrets } from '../../../src/features/pool/secrets.ts'

it.each([
  ['redis://app:hunter2@db:6379/1', 'redis://db:6379/1'],
  ['redis://:hunter2@db', 'redis://db'],
  ['https://hunter2@api', 'https://api'],
  ['amqp://app:h/u@n t#e?r\n2@db', 'amqp://db'],
  ['jdbc:mysql://app:hunter2@db', 'jdbc:mysql://db'],
  ['app:hunter2@db:3306', 'db:3306'],
  ['app/hunter2@db', 'db'],
  ['https://x-access-token:hunter2@api', 'https://api'],
  ['http://api/?db=2&password=hunter2&tls=1', 'http://api/?db=2&password=***&tls=1'],
  ['http://api/?access_token=hunter2', 'http://api/?access_token=***'],
  [
    'http://api/?apiKey=a&X-Amz-Signature=b&sig=c&code=d',
    'http://api/?apiKey=***&X-Amz-Signature=***&sig=***&code=***',
  ],
  ['http://api/?password=hun@ter2', 'http://'],
  ['Server=db;Pwd={hun;ter2};Uid=app', 'Server=db;Pwd=***;Uid=app'],
  ["host=db password='hun ter2' user=app", 'host=db password=*** user=app'],
  [`redis://app:${'hunter2'.repeat(1000)}@db`, '...'],
])('The endpoint %# loses its secret', (endpoint, shown) => {
  expect(endpointWithoutSecrets(endpoint)).toBe(shown)
})

it.each([
  ['cannot fetch http://app:hunter2@api/a, sorry', 'cannot fetch http://api/a, sorry'],
  ['dial (app:hunter2@db:3306) failed', 'dial (db:3306) failed'],
  ['refused with token: hunter2 twice', 'refused with token: *** twice'],
  ['PGPASSWORD=hunter2 psql', 'PGPASSWORD=*** psql'],
  ['{"user":"app","password":"hun\\"ter 2"}', '{"user":"app","password":***}'],
  ["{ clientSecret: 'hun ter2' }", '{ clientSecret: *** }'],
  ['sent Bearer hunter2 in vain', 'sent Bearer *** in vain'],
  ['sent Basic aHVudGVyMg== in vain', 'sent Basic *** in vain'],
  ['Authorization: Digest a=1, b=2\nHost: api', 'Authorization: ***\nHost: api'],
  ['Cookie: a=1; b=2', 'Cookie: ***'],
  ['X-Api-Key: hunter2', 'X-Api-Key: ***'],
  ['eyJhbGciOiJub25lIn0.eyJhIjoxfQ.c2ln has expired', '*** has expired'],
  ['redirect to ?next=%2F%3Ftoken%3Dhunter2', 'redirect to ?next=%2F%3Ftoken%3D***'],
  [`bad URL http://app:${'hunter2'.repeat(1000)}@api`, 'bad URL ...'],
])('The text %# loses its secret', (text, shown) => {
  expect(withoutSecrets(text)).toBe(shown)
})

it.each([
  ['redis://app:hun ter2@db', 'invalid URL redis://app:hun ter2@db', 'invalid URL redis://app:***@db'],
  ['redis://app:hun%2Fter2@db', 'AUTH hun/ter2 failed', 'AUTH *** failed'],
  ['http://api/?token=hunter2%', 'hunter2% is unknown', '*** is unknown'],
  ['redis://app:e@db', 'refused', 'refused'],
])('The secret of %s is hidden in any form, unless that garbles the text', (endpoint, text, shown) => {
  expect(withoutSecrets(text, endpoint)).toBe(shown)
})

it.each([
  'http://token:8080/a?db=2',
  'auth:50051',
  'auth-token:50051',
  'http://[::1]:8080',
  'connect ECONNREFUSED 10.0.0.2:8080',
  `Unexpected token '<', "<html>" is not valid JSON`,
  'password authentication failed for user "app"',
  'Basic authentication is off',
  'no such key: user-42, exit code=1',
])('%s stays as it is', (text) => {
  expect([endpointWithoutSecrets(text), withoutSecrets(text)]).toEqual([text, text])
})

it('A file URL has no userinfo', () => {
  const text = 'cannot load file:///app/node_modules/@acme/client.js'
  expect(withoutSecrets(text)).toBe(text)
})
