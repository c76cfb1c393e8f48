// Next.js renders this page again when its copy on disk is too old.
export const revalidate = 5

export default function Clock() {
  return `rendered at ${Date.now()}`
}
