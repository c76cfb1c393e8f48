/** Quotes the arguments of the commands that the simulator prints, for the shells of the machine that it runs on. */

/** A leading dash would make the file an option, so `./` goes in front. */
export function shellPath(file: string): string {
  // Windows takes forward slashes too, and no shell treats them specially.
  const path = process.platform === 'win32' ? file.replaceAll('\\', '/') : file
  return shellWord(path.startsWith('-') ? `./${path}` : path)
}

export function shellWord(text: string): string {
  return process.platform === 'win32' ? windowsWord(text) : posixWord(text)
}

function posixWord(text: string): string {
  return /^[\w./@:-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}

/** cmd.exe knows only double quotes, which PowerShell and Git Bash take too. Where the three disagree, cmd.exe wins. */
function windowsWord(text: string): string {
  if (/^[\w./:-]+$/.test(text)) return text
  // cmd.exe expands %NAME% even in quotes, but leaves %"NAME% alone.
  return text
    .split(/%(?=[a-z_][^%]*%)/i)
    .map(doubleQuoted)
    .join('%')
}

/** Backslashes are literal, except before a quote. A doubled quote, unlike `\"`, does not end the quoting for cmd.exe. */
function doubleQuoted(text: string): string {
  return `"${text.replaceAll(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`
}
