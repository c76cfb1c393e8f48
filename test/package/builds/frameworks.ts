/** Applications that use examples/next.ts as `cluster.ts`, in the way that deployment.md describes. */
import { read } from '../../repository.ts'

export interface Framework {
  readonly packages: readonly string[]
  /** `/0` answers with the size of the cluster. */
  readonly files: Readonly<Record<string, string>>
  /** Arguments for Node. */
  readonly build: readonly string[]
  readonly serve: readonly string[]
  /** A page that would freeze the member list, and so must fail the build. */
  readonly mistake?: { readonly path: string; readonly text: string }
}

const NEXT = 'node_modules/next/dist/bin/next'
const [INSTRUMENTATION, PAGE] = read('src/docs/deployment.md').match(/^\/\/ (?:instrumentation|app\/)[^]*?(?=^```)/gm)

export const FRAMEWORKS: Readonly<Record<string, Framework>> = {
  next: {
    packages: [
      'next@16.5.3',
      'react@19.3.1',
      'react-dom@19.3.1',
      'typescript@5.9.3',
      '@types/node@26.6.13',
      '@types/react@19.3.5',
    ],
    files: {
      'next.config.mjs': 'export default { experimental: { cpus: 3 } }',
      'instrumentation.ts': INSTRUMENTATION,
      'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>',
      ...Object.fromEntries(Array.from({ length: 60 }, (_, index) => [`app/${index}/page.tsx`, PAGE])),
    },
    build: [NEXT, 'build'],
    serve: [NEXT, 'start', '--hostname', '127.0.0.1'],
    mistake: { path: 'app/0/page.tsx', text: PAGE.replace('await connection()', '') },
  },
  nuxt: {
    packages: ['nuxt@4.8.0'],
    files: {
      'nuxt.config.js': "export default { telemetry: false, routeRules: { '/': { prerender: true } } }",
      'app/app.vue': '<template>home</template>',
      'server/plugins/cluster.js': `import { startCluster } from '../../cluster'
        export default () => { if (!import.meta.prerender) startCluster() }`,
      'server/routes/0.js': `import { getCluster } from '../../cluster'
        export default defineEventHandler(async () => (await getCluster()).size + ' members')`,
    },
    build: ['node_modules/nuxt/bin/nuxt.mjs', 'build'],
    serve: ['.output/server/index.mjs'],
  },
  sveltekit: {
    packages: [
      '@sveltejs/kit@3.7.1',
      '@sveltejs/adapter-node@6.0.7',
      '@sveltejs/vite-plugin-svelte@7.5.0',
      'svelte@5.66.0',
      'vite@8.4.6',
    ],
    files: {
      'vite.config.js': `import adapter from '@sveltejs/adapter-node'
        import { sveltekit } from '@sveltejs/kit/vite'
        export default { plugins: [sveltekit({ adapter: adapter() })] }`,
      'src/app.html': '<head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body>',
      'src/hooks.server.js': `import { building } from '$app/env'
        import { startCluster } from '../cluster'
        export async function init() { if (!building) await startCluster() }`,
      'src/routes/+page.svelte': 'home',
      'src/routes/+page.js': 'export const prerender = true',
      'src/routes/0/+server.js': `import { getCluster } from '../../../cluster'
        export const GET = async () => new Response((await getCluster()).size + ' members')`,
    },
    build: ['node_modules/vite/bin/vite.js', 'build'],
    serve: ['build/index.js'],
  },
}
