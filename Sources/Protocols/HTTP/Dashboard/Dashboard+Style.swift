// How the dashboard looks. Each member has a colour (`--member`); red and amber are kept for trouble.

extension Dashboard {
    static let style = #"""
        :root {
          color-scheme: light dark;
          --page: #f3f4f7; --card: #fff; --ink: #1b2130; --quiet: #636b7d; --line: #e1e4eb; --soft: #f6f7fa;
          --good: #15794d; --warn: #9a6100; --bad: #cf2e3b; --accent: #3563d9; --absent: #dfe2e9;
        }
        @media (prefers-color-scheme: dark) {
          :root {
            --page: #0f121a; --card: #181c27; --ink: #e7eaf2; --quiet: #98a0b3; --line: #2b3141; --soft: #1e2330;
            --good: #52cc92; --warn: #f0b44c; --bad: #ff707a; --accent: #7ba0ff; --absent: #2b3141;
          }
        }
        * { box-sizing: border-box; }
        [hidden], p:empty, ul:empty { display: none !important; }
        body { margin: 0 auto; max-width: 88rem; padding: 1rem 1.25rem; background: var(--page); color: var(--ink);
          font: 14px/1.45 system-ui, Helvetica, Arial, sans-serif; font-variant-numeric: tabular-nums; overflow-wrap: anywhere; }
        h1 { font-size: 1.3rem; margin: 0; }
        h1 span { font-weight: 400; }
        h2 { font-size: .95rem; margin: 0 0 .5rem; }
        p { margin: .5rem 0 0; }
        ul { list-style: none; margin: .5rem 0 0; padding: 0; }
        a { color: var(--accent); }
        code { font: .9em ui-monospace, Menlo, monospace; }
        small { display: block; font-size: .75rem; color: var(--quiet); font-weight: 400; }
        .quiet { color: var(--quiet); }
        .good { color: var(--good); }
        .warn { color: var(--warn); }
        .bad { color: var(--bad); }
        .member { font-weight: 600; white-space: nowrap; }
        .member::before { content: ""; display: inline-block; width: .7em; height: .7em; margin-right: .35em; border-radius: 50%;
          background: var(--member); }

        header { display: flex; flex-wrap: wrap; align-items: baseline; gap: .4rem 1rem; margin-bottom: .9rem; }
        #verdict { margin-left: auto; }
        #verdict b { display: block; padding: .25rem .8rem; border-radius: 1rem; font-weight: 600;
          background: color-mix(in srgb, currentColor 12%, var(--card)); }
        main { display: grid; grid-template-columns: minmax(0, 5fr) minmax(0, 8fr); gap: .9rem; }
        main.stale { opacity: .5; }
        .column { display: flex; flex-direction: column; gap: .9rem; }
        .column > :last-child { flex: 1; }
        .card { background: var(--card); border: 1px solid var(--line); border-radius: .7rem; padding: .85rem 1rem; }
        #notice { margin: 0 0 .9rem; border-color: var(--warn); }

        label { display: grid; gap: .15rem; font-size: .75rem; color: var(--quiet); }
        input, select, button { font: inherit; font-size: .875rem; color: var(--ink); background: var(--card); min-width: 0; height: 2.1rem;
          padding: 0 .6rem; border: 1px solid var(--line); border-radius: .4rem; }
        button { padding: 0 .9rem; cursor: pointer; white-space: nowrap; background: var(--soft); }
        button.primary { background: var(--accent); border-color: var(--accent); color: var(--card); font-weight: 600; }
        :disabled { opacity: .5; cursor: default; }
        #login { display: grid; gap: .7rem; max-width: 22rem; margin: 12vh auto 0; }
        #login > * { margin: 0; }

        #ring { display: block; width: 100%; max-width: 34rem; margin: -.8rem auto 0; }
        #slots path { fill: var(--member); transition: opacity .2s; }
        #slots .down { fill: var(--absent); }
        #slots .faded { opacity: .12; }
        #marks .short { fill: var(--bad); }
        #marks .arriving { fill: var(--member); animation: pulse 1s infinite alternate; }
        #links line { stroke: var(--line); stroke-width: 1.5; }
        #links .cut { stroke: var(--bad); stroke-dasharray: 3 5; opacity: .7; }
        #flows path { fill: none; stroke: var(--member); stroke-width: 4; stroke-linecap: round; stroke-dasharray: 0 12;
          animation: flow .6s linear infinite; }
        #flows .held { animation: none; opacity: .45; }
        #pointer { fill: none; stroke: var(--ink); stroke-width: 1.5; pointer-events: none; }
        #pointer .owner { stroke: var(--member); stroke-width: 2; }
        #pointer circle { fill: var(--ink); }
        #discs circle { fill: var(--member); stroke: var(--card); stroke-width: 4; }
        #discs text { fill: #10141d; font-weight: 700; text-anchor: middle; dominant-baseline: central; cursor: default; }
        #discs .down circle { fill: var(--card); stroke: var(--bad); stroke-width: 2; stroke-dasharray: 4 3; }
        #discs .down text { fill: var(--bad); }
        #ringCaption { text-align: center; min-height: 2.9em; margin: .3rem 0 0; font-size: .8rem; }
        #ringCaption .member { margin-left: .6em; }
        #legend { display: flex; flex-wrap: wrap; justify-content: center; gap: .1rem 1rem; margin: 0; font-size: .8rem; }
        #legend b { margin-right: .35em; }
        @keyframes flow { to { stroke-dashoffset: -12; } }
        @keyframes pulse { to { opacity: .4; } }
        @media (prefers-reduced-motion: reduce) { * { animation: none !important; transition: none !important; } }

        #tiles { display: grid; grid-template-columns: repeat(4, minmax(0, 1fr)); gap: .9rem; }
        .tile { display: flex; flex-direction: column; padding-bottom: 0; overflow: hidden; }
        .tile h2 { margin: 0; font-size: .8rem; color: var(--quiet); }
        .tile b { font-size: 1.6rem; line-height: 1.25; }
        .tile svg { height: 2.6rem; width: calc(100% + 2rem); margin: auto -1rem 0; padding-top: .3rem; }
        .chart polyline { fill: none; stroke: currentColor; stroke-width: 1.5; vector-effect: non-scaling-stroke; }
        .chart polygon { fill: currentColor; opacity: .14; }
        .accent { color: var(--accent); }
        progress { display: block; width: 100%; height: .6rem; appearance: none; border: 0; border-radius: 1rem; overflow: hidden;
          background: var(--line); }
        progress::-webkit-progress-bar { background: var(--line); }
        progress::-webkit-progress-value { background: var(--accent); }
        progress::-moz-progress-bar { background: var(--accent); }
        #rebalance h2 span { float: right; font-weight: 400; }

        table { width: 100%; border-collapse: collapse; table-layout: fixed; }
        th { font-size: .75rem; color: var(--quiet); font-weight: 600; vertical-align: top; }
        th, td { padding: .3rem .4rem; text-align: right; }
        td { border-top: 1px solid var(--line); }
        th:nth-child(-n+2), td:nth-child(-n+2) { text-align: left; width: 16%; }
        th:first-child, td:first-child { padding-left: 0; }
        th:last-child, td:last-child { padding-right: 0; }
        td:nth-child(n+3) { white-space: nowrap; }
        td .member { white-space: normal; }
        tbody tr:hover { background: var(--soft); }
        #notes { font-size: .8rem; }

        #lookup { display: grid; grid-template-columns: 1fr 1fr 1.4fr auto; gap: .6rem; align-items: end; }
        #lookup input, #lookup select { width: 100%; }
        .replicas { display: grid; grid-template-columns: repeat(auto-fit, minmax(12rem, 1fr)); gap: .6rem; margin-top: .6rem; }
        .replica { padding: .5rem .65rem; border-radius: .5rem; background: var(--soft); border-top: 3px solid var(--member); }
        .replica > .quiet:first-child { float: right; font-size: .75rem; }
        .replica p, .replica > small { margin-top: .35rem; }
        .sibling { margin-top: .35rem; padding: .25rem .5rem; border: 1px solid var(--line); border-radius: .35rem; background: var(--card); }
        .sibling.superseded code { text-decoration: line-through; color: var(--quiet); }
        .fallbacks .member { margin-left: .6em; }

        #network .buttons { float: right; margin-top: -.25rem; }
        #switches { clear: both; display: flex; flex-wrap: wrap; gap: .5rem 1.1rem; padding-top: .5rem; }
        #switches label { display: flex; align-items: center; gap: .4rem; font-size: inherit; color: inherit; cursor: pointer; }
        #switches input { appearance: none; width: 2rem; height: 1.15rem; margin: 0; padding: 0; border: 0; border-radius: 1rem; cursor: inherit;
          background: radial-gradient(circle, #fff .4rem, transparent .45rem) left / 1.15rem no-repeat #aab0be; transition: background .15s; }
        #switches input:checked { background-position: right; background-color: var(--bad); }
        #networkNote { font-size: .8rem; }
        #eventsCard { display: flex; flex-direction: column; }
        #events { flex: 1 0 3rem; min-height: 0; margin: 0; overflow-y: auto; font-size: .8rem; line-height: 1.6; }
        #events li { display: flex; gap: .7rem; }
        #events time { flex: none; }

        @media (max-width: 64rem) {
          main { display: flex; flex-direction: column; }
          .column { display: contents; }
          #eventsCard { order: 1; }
          #events { flex: none; max-height: 10rem; }
        }
        @media (max-width: 42rem) {
          body { padding: .75rem; }
          #verdict { margin-left: 0; }
          #tiles, #lookup { grid-template-columns: repeat(2, minmax(0, 1fr)); }
          thead { display: none; }
          table, tbody { display: block; }
          tbody tr { display: grid; grid-template-columns: repeat(4, minmax(0, 1fr)); padding: .4rem 0; border-top: 1px solid var(--line); }
          td, td:nth-child(-n+2) { width: auto; border: 0; padding: .15rem 0; text-align: left; }
          td:nth-child(-n+2) { grid-column: span 2; }
          td:nth-child(n+3)::before { content: attr(data-title) " " attr(data-unit); display: block; font-size: .75rem; color: var(--quiet); }
        }
        """#
}
