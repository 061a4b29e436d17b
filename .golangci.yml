version: "2"
run:
  timeout: 0s  # no limit: a slow machine must get the same result
formatters:
  enable: [gofmt]
linters:
  default: none
  enable:
    - bodyclose      # a leaked body is a leaked connection
    - copyloopvar
    - errcheck       # no error is swallowed
    - errorlint      # wrapped errors are compared with errors.Is and errors.As
    - forbidigo
    - govet
    - ineffassign
    - misspell
    - modernize      # the analyzers of go fix, without loading all packages again
    - nilerr         # returning nil after an error loses it
    - noctx
    - nolintlint
    - revive
    - rowserrcheck
    - sqlclosecheck
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
    - wastedassign
  exclusions:
    presets:
      - std-error-handling  # Close of what was only read, Flush, Remove of what may be gone
    rules:
      - path: ^(internal/servers|test/devstack)/
        linters: [noctx]  # servers outlive the context that they are started under
      - path: ^(internal/servers|test/devstack)/
        linters: [errcheck]  # cleaning up after a server that is gone; what matters is checked by tests of what is left
      - path: _test\.go
        linters: [errcheck, noctx, bodyclose]  # a test's cleanup may fail quietly; its assertions do not
      - path: cmd/lanternist/main\.go
        linters: [forbidigo]  # the one place that exits
      - path: main_test\.go
        linters: [forbidigo]  # TestMain exits
      - path: cdc/feedback_test\.go
        linters: [forbidigo]  # it sleeps in a synctest bubble, in no time
      - path: _test\.go|test/|^(client|examples|internal/(outgoing|pgconnect|servers))/
        text: connect with package
        linters: [forbidigo]  # those packages, and code outside the daemon and its commands
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (net/http.ResponseWriter).Write
    forbidigo:
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a signal, or poll with a deadline
        - pattern: ^log\.(Fatal|Panic|Print)
          msg: return the error; slog is passed in
        - pattern: ^os\.Exit$
          msg: only main exits
        - pattern: ^(pgx|pgconn|pgxpool)\.((Connect|ParseConfig)(Config|WithOptions)?|New|NewWithConfig)$
          msg: connect with package pgconnect
        - pattern: ^(http\.(DefaultClient|DefaultTransport|Get|Head|Post|PostForm)|x509\.(NewCertPool|SystemCertPool))$
          msg: connect with package outgoing
    govet:
      enable: [nilness, sortslice, unusedwrite]
    modernize:
      disable:
        - omitzero        # a tag also decides what the OpenAPI document requires
        - stringsbuilder  # longer, and no faster for a few short texts
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
          arguments: [disableStutteringCheck]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
    staticcheck:
      checks:
        - all
        - -ST1003  # names such as XID and OID are Postgres'
        - -QF1001  # De Morgan's form is not always the one that reads better
