/** By program: the packages that it needs. CI runs these. */
export const SHORT: Record<string, string[]> = {
  ws: ['ws@8.23.4'],
  'socket.io': ['socket.io@4.8.4', 'socket.io-adapter@2.5.9', 'socket.io-client@4.8.4'],
  express: ['express@5.3.0', 'compression@1.8.2'],
  'prom-client': ['prom-client@15.1.3'],
  pino: ['pino@10.4.0'],
  'node-cron': ['node-cron@4.6.0'],
  jose: ['jose@6.3.1'],
  'node-discover': ['node-discover@1.2.1'],
}

export const PACKAGES: Record<string, string[]> = {
  ...SHORT,
  'fastify-axios': ['fastify@5.12.10', 'axios@1.23.0'],
  'koa-got': ['koa@3.3.0', 'got@14.6.6'],
  hono: ['hono@4.13.28', '@hono/node-server@2.1.13'],
  undici: ['undici@7.30.5'],
  winston: ['winston@3.19.0'],
  utilities: [
    'dotenv@18.0.10',
    'fs-extra@11.4.1',
    'jsonwebtoken@9.0.3',
    'lru-cache@11.6.6',
    'nanoid@5.1.16',
    'p-queue@9.3.5',
    'uuid@14.0.3',
    'zod@4.6.7',
  ],
  registries: ['@opentelemetry/api@1.10.0', 'signal-exit@4.1.0'],
  nest: [
    '@nestjs/core@11.2.14',
    '@nestjs/common@11.2.14',
    '@nestjs/platform-express@11.2.14',
    'reflect-metadata@0.2.2',
    'rxjs@7.8.2',
  ],
}
