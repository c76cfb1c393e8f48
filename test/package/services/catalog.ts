/** The services. Each is a published server, or what a framework's generator writes. `programs` has what a user would add. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Installation } from '../installation.ts'
import { read, ROOT } from '../../repository.ts'
import { insert, offline } from './project.ts'

export interface Service {
  readonly packages: readonly string[]
  /** Generates and builds it, in the folder `project`. */
  readonly prepare?: (project: Installation) => Promise<void>
  /** The shell command that calls check.mjs, if a test runner does. */
  readonly test?: string
}

export const SERVICES: Readonly<Record<string, Service>> = {
  express: {
    packages: [
      'express-generator@4.16.1',
      'express@4.21.2',
      'cookie-parser@1.4.7',
      'debug@2.6.9',
      'ejs@3.1.10',
      'http-errors@2.0.1',
      'morgan@1.12.1',
    ],
    prepare: (project) => offline(project, 'express --view=ejs project'),
  },
  fastify: {
    packages: [
      'fastify-cli@8.0.4',
      'fastify@5.12.10',
      'fastify-plugin@6.0.1',
      '@fastify/autoload@6.6.0',
      '@fastify/sensible@6.0.8',
      '@sentry/node@11.31.0',
      'bcrypt@6.0.0',
      'pino-pretty@13.2.0',
    ],
    prepare: (project) => offline(project, 'fastify generate project; cp accounts.mjs project/routes'),
  },
  'json-server': { packages: ['json-server@0.17.4'] },
  nest: {
    packages: [
      ...['common', 'core', 'platform-express', 'testing'].map((name) => `@nestjs/${name}@11.2.14`),
      '@nestjs/schematics@11.1.0',
      '@angular-devkit/schematics-cli@19.2.19',
      'reflect-metadata@0.2.2',
      'rxjs@7.8.2',
      'jest@29.7.0',
      'ts-jest@29.4.16',
      'typescript@5.9.3',
      '@types/jest@29.5.14',
      '@types/node@26.6.13',
    ],
    async prepare(project) {
      await offline(
        project,
        'schematics @nestjs/schematics:application --name project; cp simulation.cjs project/src/simulation.spec.ts',
      )
      const [recipe] = /^\/\/ cluster\.service\.ts[^]*?(?=^```)/m.exec(read('src/docs/integrations.md'))
      writeFileSync(join(project.folder, 'project/src/cluster.service.ts'), recipe)
      const imported = "import { ClusterService } from './cluster.service'\n"
      for (const file of ['app.module.ts', 'main.ts']) insert(project, `project/src/${file}`, '', imported)
      insert(project, 'project/src/app.module.ts', 'providers: [', 'ClusterService, ')
      insert(
        project,
        'project/src/main.ts',
        '(AppModule);',
        'app.enableShutdownHooks(); await app.get(ClusterService).start();',
      )
      // The starter's own test must still pass without any flag, once it loads rollcall.
      insert(project, 'project/src/app.controller.spec.ts', '', "import './app.module'\n")
    },
    test: 'cd project; jest app.controller; NODE_OPTIONS=--experimental-vm-modules jest simulation',
  },
  next: {
    packages: ['create-next-app@16.4.3', 'next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1'],
    prepare: (project) =>
      offline(
        project,
        `create-next-app project --js --app --empty --no-tailwind --skip-install --disable-git --yes
        cp -R additions/. project
        cp "${ROOT}/dist/examples/next.js" project/cluster.js
        next build project`,
      ),
  },
  'node-red': { packages: ['node-red@5.0.12'] },
  peerjs: { packages: ['peer@1.0.2', 'ws@8.23.4'] },
  s3rver: { packages: ['s3rver@3.7.1'] },
  verdaccio: { packages: ['verdaccio@6.10.4'] },
}
