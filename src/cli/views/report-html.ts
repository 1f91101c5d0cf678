import type {Block, ReportDocument} from './report.js'
import {escapeHtml, renderLogPlot} from './report-plot.js'

/** The file loads nothing and runs nothing, whatever a name in it contains. */
const POLICY = "default-src 'none'; style-src 'unsafe-inline'"

const STYLE = `
:root { color-scheme: light dark; --ink: #1f2328; --dim: #59636e; --edge: #d1d9e0; --soft: #f6f8fa;
  --good: #1a7f37; --bad: #cf222e; --accent: #0969da; background: #fff; color: var(--ink); }
@media (prefers-color-scheme: dark) { :root { --ink: #e6edf3; --dim: #9198a1; --edge: #3d444d; --soft: #151b23;
  --good: #3fb950; --bad: #f85149; --accent: #4493f8; background: #0d1117; } }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 0 auto; padding: 2rem 1.25rem; }
h1 { font-size: 1.6rem; line-height: 1.25; margin: 0 0 .25rem; }
h2 { font-size: 1.15rem; margin: 2rem 0 .5rem; padding-bottom: .25rem; border-bottom: 1px solid var(--edge); }
p, ul, pre { margin: .5rem 0; }
.status { font-weight: 600; color: var(--bad); }
.good { color: var(--good); }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
th, td { text-align: left; vertical-align: top; padding: .3rem .75rem .3rem 0; border-bottom: 1px solid var(--edge); }
th { color: var(--dim); font-weight: 600; }
th, td:first-child { white-space: nowrap; }
td:last-child { overflow-wrap: anywhere; }
ul { padding-left: 1.25rem; color: var(--dim); font-size: .9em; overflow-wrap: anywhere; }
pre { background: var(--soft); border: 1px solid var(--edge); border-radius: 6px; padding: .5rem .75rem;
  white-space: pre-wrap; overflow-wrap: anywhere; }
svg { width: 100%; height: auto; font-size: 12px; }
svg text { fill: var(--dim); }
svg path { fill: none; stroke: var(--edge); }
svg .line { stroke: var(--accent); stroke-width: 2; }
svg .event { stroke: var(--good); stroke-dasharray: 4 3; }
@media print { :root { --ink: #000; --dim: #444; --edge: #bbb; --soft: #fff; --good: #1a7f37; --bad: #cf222e;
  --accent: #0969da; background: #fff; } body { max-width: none; padding: 0; font-size: 10pt; }
  h2 { break-after: avoid; } tr, pre, svg, .item { break-inside: avoid; } }
`

const cells = (tag: 'th' | 'td', texts: readonly string[]): string =>
  `<tr>${texts.map(text => `<${tag}>${escapeHtml(text)}</${tag}>`).join('')}</tr>`

function renderBlock(block: Block): string {
  switch (block.kind) {
    case 'text':
      return `<p>${escapeHtml(block.text)}</p>`
    case 'table': {
      const rows = block.rows.map(row => cells('td', row)).join('\n')
      return `<div class="scroll"><table>\n<thead>${cells('th', block.columns)}</thead>\n<tbody>\n${rows}\n</tbody></table></div>`
    }
    case 'item': {
      const details = (block.details ?? []).map(detail => `<li>${escapeHtml(detail)}</li>`).join('')
      const commands = (block.commands ?? []).map(escapeHtml).join('\n')
      return `<div class="item"><p>${escapeHtml(block.text)}</p>${details === '' ? '' : `<ul>${details}</ul>`}${commands === '' ? '' : `<pre>${commands}</pre>`}</div>`
    }
    case 'logs':
      return `<div class="item"><p>Last log index of each server over time:</p>${renderLogPlot(block.points, block.leaderBackMs)}</div>`
  }
}

/** The report as one HTML file that needs no other file and no script. */
export function renderReportHtml({title, status, isVerified, sections}: ReportDocument): string {
  return `<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)}</title>
<style>${STYLE}</style>
</head>
<body>
<h1>${escapeHtml(title)}</h1>
<p class="status${isVerified ? ' good' : ''}">${escapeHtml(status)}</p>
${sections.map(section => `<h2>${escapeHtml(section.title)}</h2>\n${section.blocks.map(renderBlock).join('\n')}`).join('\n')}
</body>
</html>
`
}
