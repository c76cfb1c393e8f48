/** By program: the packages that it needs. CI runs these. */
export const SHORT: Record<string, string[]> = {
  ws: ['ws@8.23.4'],
  'socket.io': ['socket.io@4.8.4', 'socket.io-adapter@2.5.9', 'socket.io-client@4.8.4'],
  express: ['express@5.3.0', 'compression@1.8.2'],
  'prom-client': ['prom-client@15.1.3'],
  pino: ['pino@10.4.0'],
  'node-cron': ['node-cron@4.7.0'],
  jose: ['jose@6.3.3'],
  'node-discover': ['node-discover@1.2.1'],
}

export const PACKAGES: Record<string, string[]> = {
  ...SHORT,
  'fastify-axios': ['fastify@5.12.10', 'axios@1.23.0'],
  'koa-got': ['koa@3.3.1', 'got@16.4.0'],
  hono: ['hono@5.0.9', '@hono/node-server@2.2.0'],
  undici: ['undici@8.14.1'],
  winston: ['winston@3.19.0'],
  utilities: [
    'dotenv@18.0.10',
    'fs-extra@11.4.1',
    'jsonwebtoken@9.0.3',
    'lru-cache@11.6.12',
    'nanoid@6.0.2',
    'p-queue@10.0.0',
    'uuid@14.0.3',
    'zod@4.7.4',
  ],
  registries: ['@opentelemetry/api@1.10.0', 'signal-exit@4.1.0'],
  nest: [
    '@nestjs/core@12.9.0',
    '@nestjs/common@12.9.0',
    '@nestjs/platform-express@12.9.0',
    'reflect-metadata@0.2.2',
    'rxjs@7.8.2',
  ],
}
