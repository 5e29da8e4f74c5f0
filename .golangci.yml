# `make lint-go` runs this through scripts/lint-go.sh. Each rule of the project starts its message with a label, by which the
# exclusions find it. An exception for one line is `//nolint:LINTER // REASON`.
version: "2"

run:
  allow-serial-runners: true
  build-tags: [nomsgpack]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false

formatters:
  enable: [gofmt]

linters:
  default: none
  enable: [depguard, forbidigo, gochecknoinits, gocritic, govet, nolintlint, staticcheck, unused]

  settings:
    staticcheck:
      # The defaults of the staticcheck program, and ST1000, which requires a package comment.
      checks: [all, -QF*, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -ST1023, -SA9003]

    nolintlint:
      require-explanation: true
      require-specific: true

    gocritic:
      disable-all: true
      enabled-checks: [ruleguard]
      settings:
        ruleguard:
          rules: ${base-path}/scripts/lint/rules/rules.go
          failOn: all

    # layout_test.go has the rules for imports of our own packages.
    depguard:
      rules:
        cache:
          files: ["!**/internal/lib/cache/**", "!$test"]
          deny:
            - pkg: github.com/maypok86/otter
              desc: use lib/cache, because each use of otter generates its code again in many packages
        versions:
          files: ["**/cmd/**", "**/internal/**", "!**/internal/format/semver/**", "!$test"]
          deny:
            - pkg: github.com/blang/semver
              desc: use format/semver for ranges, and core.ParseSemVer for versions
            - pkg: github.com/Masterminds/semver
              desc: use format/semver for ranges, and core.ParseSemVer for versions
            - pkg: golang.org/x/mod/semver
              desc: use format/semver for ranges, and core.ParseSemVer for versions
        json:
          files: ["**/cmd/**", "**/internal/**", "!**/format/jsonedit/**", "!**/format/manifest/jsonc/**", "!**/lib/input/**", "!$test"]
          deny:
            - pkg: github.com/tailscale/hujson
              desc: use jsonedit to change JSON, and input to read it
        source:
          files: [$test, "!**/layout_test.go"]
          deny:
            - pkg: go/parser
              desc: test the behavior, or add a lint rule

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^os\.Rename$
          msg: "open file: use atomicfile.Replace for a file that was opened, and atomicfile.Move for others"
        - pattern: ^exec\.Command(Context)?$
          msg: "portability: use programs.Command, which quotes the arguments of batch files"
        - pattern: ^os\.Pipe$
          msg: "portability: use lib/pipe, because closing a pipe that is in use can hang on Windows"
        - pattern: ^os\.Environ$
          msg: "portability: use programs.Environ, because Windows spells PATH as Path"
        - pattern: ^os\.Process\.Signal$
          msg: "portability: Windows refuses signals, so call Kill if Signal fails"
        - pattern: ^(unix\.\w+|syscall\.(Kill|Stat_t|Mkfifo|Umask|Flock|[GS]etrlimit|Getpgid|Setsid|Dup2?|Mount|Unmount|SIG(USR.|STOP|CONT|TSTP|WINCH)))$
          msg: "unix only: this test does not compile for Windows, so move it to NAME_unix_test.go with //go:build unix"
        - pattern: ^os\.(Root\.)?RemoveAll$
          msg: "saved files: a server may have saved files in this directory, so call contentstore.Rescue first"
        - pattern: ^(tar\.NewReader|zip\.(NewReader|OpenReader))$
          msg: "archive: use lib/archive, which limits the entries, their sizes, and their names"
        - pattern: ^http\.Response\.Status$
          msg: "status: use neterr.Describe or neterr.Status, which say that a proxy sent it and what to do"
        - pattern: ^url\.URL\.Redacted$
          msg: "secret: use redact.URL, which also masks keys in the query and tokens in the path"
        - pattern: ^core\.ParseRetryAfter$
          msg: "retry: use retry.Busy and retry.Policy"
        - pattern: ^(safehttp\.NewClient|http\.(Transport|DefaultClient|DefaultTransport|Get|Head|Post|PostForm)|net\.DefaultResolver)$
          msg: "client: get one from internal/hub/app/outgoing.go, which follows the hub's proxies and the setting offline"
        - pattern: ^(time\.(NewTicker|Tick|Sleep|After|NewTimer)|core\.Sleep)$
          msg: "background work: use jobs.Runner.Every or AddTask, or a jobs.Queue for retries"
        - pattern: \.(EventsAfter|SetCursor)$
          msg: "background work: use jobs.Runner.Follow, or jobs.Tail for a cache"
        - pattern: \.ClaimJob$
          msg: "background work: use jobs.Runner.AddQueue or Lock"
        - pattern: ^core\.State\.Fetchable$
          msg: "recall: use registry.Available, because a recalled version is only yanked"
        - pattern: ^(\w+\.\w*Blob\w*\.Open|registry\.Bundles\.Open)$
          msg: "recall: use registry.Bundles.Download, or call registry.RefuseRecalled before the hub hands out or runs a bundle"
        - pattern: ^(findings\.Score\.Total|core\.Rating\.Points)$
          msg: "score: show it with Rating.Label or Scored.Headline, which show the verdict with it"
        - pattern: ^(\w+\.\w*Store|core\.\w+)\.(CreateAccount|CreateOrganization|RenameAccount|VacateName|MoveServer|ClaimNamespace|Submit)$
          msg: "new name: check it with CheckAccount, CheckRename, or CheckMove first, and name that check in the exception"
        - pattern: ^view\.(ConsoleTable|PageLinks)$
          msg: "signed-in list: use view.ListTable or view.ListEntries, which have a search and filters"

  exclusions:
    generated: disable # The rules of the project also apply to templates, through the code that templ generates.
    rules:
      - path: _templ\.go$
        linters: [govet, staticcheck, unused, gocritic]

      # Where each rule applies.
      - path-except: ^(cmd|internal)/
        linters: [forbidigo, gocritic]
      - path: _test\.go$|/conform/|/\w+test/
        linters: [gocritic]
      - path: _test\.go$|/conform/|/\w+test/
        text: 'because "(open file|portability|archive|saved files|status|retry|client|background work|recall|score|new name|signed-in list):'
      - text: "unix only:"
        path-except: ^(cmd/mcpm|internal/(lib|format|engine|mcpm))/.*_test\.go$
      - text: "(open file|portability|unix only):"
        path: _(linux|unix|darwin)(_amd64|_arm64)?(_test)?\.go$
      - text: "(portability|unix only):" # The hub and the scans need Linux.
        path: ^(cmd/mcphub|internal/hub|internal/engine/scan)/
      - text: "(client|background work|recall|new name|refusal by role):"
        path-except: ^(cmd/mcphub|internal/hub)/
      - text: "saved files:"
        path-except: ^internal/(engine/(store|launcher|sandbox|transport|values)|mcpm)/
      - text: "cut list:"
        path-except: ^(cmd|internal/hub/(api|auth|governance/approved|notify/alerts|registry|security|web)|internal/mcpm/(admission|cli|declared|deptree|doctor|draft|export|importer|installer|mcpserver|onhub|outdated|shortname|trial|vulncheck))/
      - text: "signed-in list:"
        path-except: ^internal/hub/web/(account/|admin/|statuspage/consoles|approvals|configuration|exceptions|moderation|notifications)

      # The packages that solve each problem.
      - { text: "(open|replaced) file:", path: ^internal/lib/atomicfile/ }
      - { text: "portability:", path: ^internal/lib/(paths|pipe|programs)/ }
      - { text: "archive:", path: ^internal/lib/archive/ }
      - { text: "byte order mark:", path: ^internal/lib/input/ }
      - { text: "text:", path: ^internal/lib/(human|shell)/ }
      - { text: "status:", path: ^internal/lib/neterr/ }
      - { text: "retry:", path: ^internal/core/retry/ }
      - { text: "client:", path: ^internal/hub/app/outgoing\.go$ }
      - { text: "background work:", path: ^internal/hub/platform/jobs/ }
      - { text: "score:", path: ^internal/format/findings/ }

      # This is the field of http.Client, and not the type.
      - { text: "use of `Transport`", linters: [forbidigo] }

      # Only tests use this package, and it starts no batch files.
      - { text: "portability:", path: ^internal/lib/testenv/ }

      # The gateway passes sampling and roots on, although MCP has deprecated them.
      - { text: "SA1019: .* the (sampling|roots) feature", path: ^internal/mcpm/gateway/.*_test\.go$ }

      # These summaries show the first rows, and link to the list.
      - { text: "signed-in list:", path: ^internal/hub/web/(account/attention|admin/overview|admin/restore)_templ\.go$ }

      # These files use the number of a score, and know its gaps.
      - { text: "score:", path: ^internal/core/quality\.go$ } # Gives the verdict without a known rating.
      - { text: "score:", path: ^internal/core/summary\.go$ } # Sorts unknown ratings last.
      - { text: "score:", path: ^internal/format/analysis/document\.go$ } # Only a known rating passes a filter.
      - { text: "score:", path: ^internal/format/wire/server\.go$ } # Omits an unknown score, and says whether it is complete.
      - { text: "score:", path: ^internal/hub/platform/backend/sqlstore/ratings\.go$ } # Stores the result of Scored.Rating.
      - { text: "score:", path: ^internal/mcpm/outdated/verdicts\.go$ } # Compares two known scores, after the verdict.
      - { text: "score:", path: ^internal/hub/search/quality\.go$ } # Only changes the rank.
      - { text: "score:", path: ^internal/hub/web/account/attention_sources\.go$ } # Only chooses which reports to read first.
      - { text: "score:", path: ^internal/core/ports_trust\.go$ } # Words the score for lists and badges.
      - { text: "score:", path: ^internal/hub/web/ui/server_templ\.go$ } # Shows a known score after the verdict.

      # These files remove directories in which no server can have saved files, or they call Rescue first.
      - { text: "saved files:", path: ^internal/engine/launcher/compiled\.go$ } # Compiled code.
      - { text: "saved files:", path: ^internal/engine/sandbox/brokered_linux\.go$ } # The files of a sandbox that are not kept.
      - { text: "saved files:", path: ^internal/engine/sandbox/container_linux\.go$ } # The socket of a container.
      - { text: "saved files:", path: ^internal/engine/sandbox/seatbelt/box_unix\.go$ } # The home of a server that is not installed.
      - { text: "saved files:", path: ^internal/engine/store/(saved|contentstore/store)\.go$ } # Bundles and trees, after Rescue.
      - { text: "saved files:", path: ^internal/engine/store/store\.go$ } # Manifests and archives.
      - { text: "saved files:", path: ^internal/engine/store/contentstore/(build|gc|pack)\.go$ } # Unpacked archives and unfinished trees.
      - { text: "saved files:", path: ^internal/mcpm/installer/cache\.go$ } # Descriptions of packages.
      - { text: "saved files:", path: ^internal/mcpm/meter/usage/files\.go$ } # The figures about calls.
      - { text: "saved files:", path: ^internal/mcpm/sandboxcheck/selftest\.go$ } # The files of a self-test.
      - { text: "saved files:", path: ^internal/mcpm/trial/(trial|repository)\.go$ } # Directories of a server that is not installed.

      # The records about accounts, by the reason why they give no access after their owner has lost it.
      # TestAccessEndsWithTheRight covers these.
      - { linters: [gocritic], text: 'record ("(offer|received offer|sign-up invitation|review|registry secret)"|core\.KindPublisher):' }
      # These are checked at each use.
      - { linters: [gocritic], text: 'record "(alert|alert subscription|notification|delivery|identity|name of an identity|renewal)":' }
      # These need an enabled account, or the session that approved them.
      - { linters: [gocritic], text: 'record "(second factors|provider factor|notification preferences|oauth-code|oauth-device)":' }
      # These count for the current owner only.
      - { linters: [gocritic], text: 'record "(namespace proof|approved name)":' }
      # These only restrict.
      - { linters: [gocritic], text: 'record ("(removed member|staging rule|rename|used proof|unverified email|logout token)"|auth\.RulesKind):' }
      # A draft is only shown to its signed-in owner, and an answer is only repeated for a minute. The third is a number.
      - { linters: [gocritic], text: 'record "(form draft|sent form|version of words)":' }
      # These are settings or descriptions.
      - { linters: [gocritic], text: 'record "(oauth-client|list of issuers|registry URL|team|default visibility|version origin|missing email domain)":' }
