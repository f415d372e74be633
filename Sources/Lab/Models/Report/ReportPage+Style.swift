// How the page looks, and the few lines that show figures near the mouse. Without the script a browser shows the same texts when
// the mouse rests.

extension ReportPage {
    static let style = """
        :root{--ink:#1c2733;--soft:#5d6a76;--line:#dfe4e8;--blue:#17324d}
        *{box-sizing:border-box}
        body{font:15px/1.5 system-ui,-apple-system,"Segoe UI",Roboto,sans-serif;color:var(--ink);background:#fff;margin:0 auto;\
        max-width:76rem;padding:2.2rem 1.6rem 4rem}
        body.runs2{max-width:112rem}.runs2 main{display:grid;grid-template-columns:1fr 1fr;gap:0 2.5rem;margin-top:2.5rem}\
        article{min-width:0}.runs2 article{display:grid;grid-template-columns:minmax(0,1fr);grid-template-rows:subgrid;grid-row:span 8}
        h1{font-size:1.05rem;font-weight:600;letter-spacing:.02em;color:var(--soft);margin:0 0 1.2rem}
        h2{font-size:1.25rem;margin:0 0 .3rem;color:var(--blue)}h2.run{font-size:1.6rem}
        .lead{font-size:1.55rem;line-height:1.35;margin:0 0 .8rem;max-width:58rem;font-weight:500;color:var(--blue)}
        .runs2 .lead{font-size:1.2rem}p{max-width:58rem;margin:.2rem 0 .8rem}.note,section>p{color:var(--soft)}
        section{border-top:1px solid var(--line);margin-top:2.2rem;padding-top:1.3rem}
        .two,.three{display:grid;gap:1.4rem 2rem;grid-template-columns:repeat(2,minmax(0,1fr))}
        .three{grid-template-columns:repeat(3,minmax(0,1fr))}.runs2 .two,.runs2 .three{grid-template-columns:minmax(0,1fr)}
        figure{margin:.4rem 0;min-width:0;break-inside:avoid}figcaption{font-size:.87rem;font-weight:600;margin-bottom:.5rem}
        .wide{overflow-x:auto}table{border-collapse:collapse;font-variant-numeric:tabular-nums;width:100%}
        th,td{padding:.34rem .6rem;font-size:.87rem;text-align:right;border-bottom:1px solid var(--line);font-weight:400}
        thead th{color:var(--soft);font-size:.78rem;vertical-align:bottom}th:first-child{text-align:left;white-space:nowrap;padding-left:0}
        tbody th{font-weight:600}td{white-space:nowrap}td:last-child{white-space:normal}
        .map{table-layout:fixed;border-collapse:separate;border-spacing:5px}.map th:first-child{width:3.6rem}
        .map td{border:1px solid var(--line);border-radius:7px;white-space:normal;text-align:left;padding:.55rem .65rem;vertical-align:top;\
        print-color-adjust:exact;-webkit-print-color-adjust:exact}.map td.meets{border:2px solid var(--blue)}
        .map th{border:0;text-align:left}.map b{font-size:1.25rem}.map small{color:var(--soft)}
        .bar{display:block;position:relative;font-size:.78rem;margin-top:.35rem;padding-top:6px}
        .bar i{position:absolute;top:0;left:0;height:4px;border-radius:2px;background:var(--blue);min-width:2px;\
        print-color-adjust:exact;-webkit-print-color-adjust:exact}
        pre{background:#f4f6f8;border-radius:7px;padding:.8rem 1rem;white-space:pre-wrap;word-break:break-word;font-size:.85rem}
        svg{width:100%;height:auto;overflow:visible;display:block}svg text{font:11px system-ui,sans-serif;fill:#5d6a76;stroke:none}
        svg .x{text-anchor:middle}svg .title{fill:#1c2733}svg .y{text-anchor:end;dominant-baseline:middle}
        svg .label{fill:#1c2733;font-weight:600}svg .faint{fill:#8a8a8a;font-weight:400}svg .name{font-weight:600}
        .grid{stroke:#e9edf0;fill:none}.axis{stroke:#9aa5af;fill:none}.line{fill:none;stroke-width:2;stroke-linejoin:round}
        .whisker{stroke-width:1.2;fill:none;opacity:.7}.leader{stroke:#c3cad0;stroke-width:1;fill:none}
        .mark{stroke:#1c2733;stroke-dasharray:2 3;fill:none}circle.hit{fill:transparent;stroke:none}
        .hit.near{stroke:#1c2733;stroke-width:1.5}.legend{margin:.3rem 0 1rem;padding-left:1.4rem}.legend small{color:var(--soft)}
        #tip{position:fixed;pointer-events:none;background:#1c2733;color:#fff;font-size:.8rem;line-height:1.35;max-width:19rem;\
        padding:.45rem .65rem;border-radius:6px;box-shadow:0 3px 12px #0003;z-index:9}#tip[hidden]{display:none}
        @media screen and (max-width:60rem){.two,.three,.runs2 main{grid-template-columns:minmax(0,1fr)}.lead{font-size:1.25rem}\
        .wide th:first-child{position:sticky;left:0;background:#fff}}
        @media screen and (max-width:32rem){.map{border-spacing:3px}.map td{padding:.4rem}.map b{font-size:1rem}\
        .map th:first-child{width:2.8rem}.bar{font-size:.7rem}}
        @media print{@page{margin:12mm}body,body.runs2{max-width:none;padding:0;font-size:11px}.lead,.runs2 .lead{font-size:16px}\
        section{margin-top:.8rem;padding-top:.8rem;break-inside:avoid}.wide{overflow:visible}figcaption{font-size:10px}\
        .wide th,.wide td{padding:.25rem .3rem;font-size:9px}.runs2 main,.runs2 article{display:block}.runs2 article+article{break-before:page}\
        .runs2 .two{grid-template-columns:repeat(2,minmax(0,1fr))}.runs2 .three{grid-template-columns:repeat(3,minmax(0,1fr))}\
        .map th,.map td{padding:.25rem .3rem;font-size:9px}.map b{font-size:12px}.bar{font-size:8px}\
        .map th:first-child{width:2.4rem}#tip{display:none}}
        """

    static let script = """
        const tip=document.createElement('div');tip.id='tip';tip.hidden=true;document.body.append(tip);
        for(const svg of document.querySelectorAll('svg')){
        const hits=[...svg.querySelectorAll('.hit')];let near=null;
        for(const hit of hits){const title=hit.querySelector('title');hit.dataset.tip=title.textContent;title.remove()}
        const show=(hit,event)=>{if(near)near.classList.remove('near');near=hit;tip.hidden=!hit;if(!hit)return;
        hit.classList.add('near');tip.textContent=hit.dataset.tip;const box=tip.getBoundingClientRect();
        tip.style.left=Math.min(event.clientX+14,innerWidth-box.width-8)+'px';
        tip.style.top=(event.clientY+18+box.height>innerHeight?event.clientY-box.height-12:event.clientY+18)+'px'};
        svg.addEventListener('pointermove',event=>{let best=null,least=1200;
        for(const hit of hits){const box=hit.getBoundingClientRect();
        const x=box.x+box.width/2-event.clientX,y=box.y+box.height/2-event.clientY;
        if(x*x+y*y<least){least=x*x+y*y;best=hit}}show(best,event)});
        svg.addEventListener('pointerleave',event=>show(null,event))}
        """
}
