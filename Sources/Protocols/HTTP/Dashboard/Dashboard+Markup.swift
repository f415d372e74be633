// The dashboard's fixed elements. The scripts fill those that have an id.

extension Dashboard {
    static let markup = #"""
        <header>
          <h1>Coterie <span id="clusterName"></span></h1>
          <span id="facts" class="quiet"></span>
          <span id="verdict" role="status"></span>
          <button id="logOut" type="button" hidden>Log out</button>
        </header>
        <p id="notice" class="card" role="alert" hidden></p>
        <form id="login" class="card" hidden>
          <h2>Log in</h2>
          <p class="quiet">The dashboard needs the role <b>monitor</b>. This tab keeps the password in memory only.</p>
          <label>User <input id="user" autocomplete="username" autocapitalize="none" required></label>
          <label>Password <input id="password" type="password" autocomplete="current-password" required></label>
          <button class="primary">Log in</button>
          <p id="loginProblem" class="bad" role="alert"></p>
        </form>
        <main id="main" hidden>
          <div class="column">
            <section id="ringCard" class="card">
              <h2>Ring</h2>
              <svg id="ring" viewBox="-250 -250 500 500" role="img" aria-label="The partitions, their owners and the links between nodes">
                <g id="slots"></g><g id="marks"></g><g id="links"></g><g id="flows"></g><g id="pointer"></g><g id="discs"></g>
              </svg>
              <p id="ringCaption"></p>
              <ul id="legend" class="quiet"></ul>
            </section>
            <section id="network" class="card" hidden>
              <div class="buttons">
                <button id="split" type="button">Partition</button>
                <button id="heal" type="button">Heal</button>
              </div>
              <h2>Network</h2>
              <div id="switches"></div>
              <p id="networkNote" class="quiet"></p>
              <p id="networkProblem" class="bad" role="alert"></p>
            </section>
            <section id="eventsCard" class="card">
              <h2>Events</h2>
              <ul id="events"></ul>
            </section>
          </div>
          <div class="column">
            <section id="tiles"></section>
            <section id="rebalance" class="card" hidden></section>
            <section id="nodesCard" class="card">
              <h2>Nodes</h2>
              <table>
                <thead><tr id="nodeTitles"></tr></thead>
                <tbody id="nodes"></tbody>
              </table>
              <ul id="notes" class="quiet"></ul>
            </section>
            <section id="keyCard" class="card">
              <h2>Look up a key</h2>
              <form id="lookup">
                <label>Bucket type <select id="type"></select></label>
                <label>Bucket <input id="bucket" value="carts" autocapitalize="none" required></label>
                <label>Key <input id="key" value="alice" autocapitalize="none" required></label>
                <button class="primary">Look up</button>
              </form>
              <div id="found"></div>
              <div id="changes"></div>
            </section>
          </div>
        </main>
        """#
}
