# The ID of a rule is its name in findings, a dot, and a variant. Files without a word of `sinks` in stage.go are not scanned.
rules:
  - id: command-injection.go-built
    languages: [go]
    severity: ERROR
    message: A tool argument becomes part of a shell command.
    metadata: {risk: high, sure: medium, advice: &no-shell "Pass the program and its arguments to exec.Command, without a shell."}
    mode: taint
    options: &options {taint_assume_safe_numbers: true, taint_assume_safe_booleans: true}
    pattern-sources:
      - &arguments
        label: ARGUMENT
        pattern-either:
          # The official SDK
          - patterns:
              - pattern-either:
                  - pattern: 'func $TOOL($CTX context.Context, $REQUEST *mcp.CallToolRequest, $INPUT $TYPE) (...) {...}'
                  - pattern: 'func ($RECEIVER $OWNER) $TOOL($CTX context.Context, $REQUEST *mcp.CallToolRequest, $INPUT $TYPE) (...) {...}'
                  - pattern: 'func($CTX context.Context, $REQUEST *mcp.CallToolRequest, $INPUT $TYPE) (...) {...}'
              - focus-metavariable: $INPUT
          # mcp-go, and handlers without an SDK
          - pattern: $REQUEST.Params.Arguments
          - pattern: $PARAMS.Arguments
          - pattern: $REQUEST.GetArguments()
          - pattern: $REQUEST.RequireString(...)
          - pattern: '($REQUEST : mcp.CallToolRequest).GetString(...)'
          - pattern: mcp.ParseString(...)
      - &built
        label: BUILT
        requires: ARGUMENT
        pattern-either: &joined
          - pattern: $A + $B
          - pattern: fmt.Sprintf(...)
    pattern-sanitizers: &escaped
      - patterns:
          - pattern: $CLEAN(...)
          - metavariable-regex: {metavariable: $CLEAN, regex: '(?i).*(quote|escape|saniti[sz]e|Atoi)'}
      - &checked
        by-side-effect: true
        patterns:
          - pattern-either:
              - pattern: $PATTERN.MatchString($VALUE)
              - pattern: slices.Contains($LIST, $VALUE)
              - pattern: filepath.IsLocal($VALUE)
              - pattern: strings.HasPrefix($VALUE, ...)
              - patterns:
                  - pattern: $CHECK($VALUE, ...)
                  - metavariable-regex: {metavariable: $CHECK, regex: '(?i).*(validate|isSafe|isValid|allowed)'}
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: BUILT
        patterns: &shell
          - pattern-either:
              - pattern: exec.Command($SHELL, $FLAG, $COMMAND, ...)
              - pattern: exec.CommandContext($CTX, $SHELL, $FLAG, $COMMAND, ...)
          - metavariable-regex: {metavariable: $SHELL, regex: '.*(sh|cmd|cmd\.exe|[sS]hell)"?$'}
          - metavariable-regex: {metavariable: $FLAG, regex: '^"(-l?c|/[cC]|-Command)"$'}
          - focus-metavariable: $COMMAND

  - id: command-injection.go-whole
    languages: [go]
    severity: WARNING
    message: A tool argument is run as a command, so any text that the model reads can run commands.
    metadata: {risk: medium, sure: medium, advice: *no-shell}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers: *escaped
    pattern-sinks:
      - {requires: ARGUMENT, patterns: *shell}
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: exec.Command($PROGRAM, ...)
              - pattern: exec.CommandContext($CTX, $PROGRAM, ...)
          - focus-metavariable: $PROGRAM

  - id: path-traversal.go
    languages: [go]
    severity: WARNING
    message: A tool argument selects a file, and nothing limits it to a directory.
    metadata: {risk: medium, sure: medium, advice: "Open files through os.Root."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers:
      - *checked
      - patterns:
          - pattern: $CLEAN(...)
          - metavariable-regex: {metavariable: $CLEAN, regex: '(?i).*(\.Base$|validate|saniti[sz]e|safe|secure|within|inside)'}
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either: [{pattern: 'os.$USE($FILE, ...)'}, {pattern: 'ioutil.$USE($FILE, ...)'}]
          - metavariable-regex: {metavariable: $USE, regex: '^(ReadFile|WriteFile|Open|OpenFile|Create|Remove|RemoveAll|ReadDir|Rename)$'}
          - focus-metavariable: $FILE

  - id: ssrf.go
    languages: [go]
    severity: WARNING
    message: A tool argument chooses the host of a request, which can be in the user's private network.
    metadata: {risk: medium, sure: medium, advice: "Allow only known hosts, or reject private addresses in the dialer."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers:
      - *checked
      - pattern: url.QueryEscape(...)
      - pattern: url.PathEscape(...)
      # The start of the address is fixed.
      - patterns:
          - pattern-either: *joined
          - pattern-regex: (?s)(?:fmt\.Sprintf\()?"(?:https?://[\w.:-]+|%s)/.*|\b[\w.]*(?i:base|api)\w*\s*\+.*
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: http.Get($URL)
              - pattern: http.Head($URL)
              - pattern: http.Post($URL, ...)
              - pattern: http.DefaultClient.Get($URL)
              - pattern: http.NewRequest($METHOD, $URL, ...)
              - pattern: http.NewRequestWithContext($CTX, $METHOD, $URL, ...)
          - focus-metavariable: $URL

  - id: unsafe-deserialization.go
    languages: [go]
    severity: WARNING
    message: A tool argument is decoded with encoding/gob, which is not made for untrusted input.
    metadata: {risk: medium, sure: medium, advice: "Use encoding/json."}
    mode: taint
    pattern-sources: [*arguments]
    pattern-sinks:
      - {requires: ARGUMENT, pattern: gob.NewDecoder(...)}

  - id: sql-injection.go
    languages: [go]
    severity: WARNING
    message: A tool argument becomes part of an SQL statement.
    metadata: {risk: medium, sure: medium, advice: "Pass values as parameters of the statement."}
    mode: taint
    options: *options
    pattern-sources: [*arguments, *built]
    pattern-sanitizers: *escaped
    pattern-sinks:
      - requires: BUILT
        patterns:
          - pattern-either:
              - pattern: $DB.Query($SQL, ...)
              - pattern: $DB.QueryRow($SQL, ...)
              - pattern: $DB.Exec($SQL, ...)
              - pattern: $DB.QueryContext($CTX, $SQL, ...)
          - focus-metavariable: $SQL

  - id: secret-in-log.go
    languages: [go]
    severity: WARNING
    message: A secret is written to a log, which AI applications keep on disk.
    metadata: {risk: medium, sure: medium, advice: "Log only whether the secret is set."}
    mode: taint
    options: {taint_assume_safe_functions: true, taint_assume_safe_booleans: true, taint_assume_safe_numbers: true}
    pattern-sources:
      - patterns:
          - pattern: os.Getenv("$NAME")
          - metavariable-regex: {metavariable: $NAME, regex: '\w*(TOKEN|SECRET|PASSWORD|_KEY|APIKEY)$'}
      - pattern: os.Environ()
    pattern-sinks:
      - pattern: log.$PRINT(...)
      - pattern: slog.$LEVEL(...)
      - pattern: fmt.$PRINT(os.Stderr, ...)

  - id: unauthenticated-http.go
    languages: [go]
    severity: WARNING
    message: The server accepts MCP requests on all network interfaces, and this file does not authenticate them.
    metadata: {risk: medium, sure: low, advice: "Listen on 127.0.0.1 and check the Origin header, or require a token."}
    patterns:
      - pattern-regex: (?s)\A(?=.*?(?:StreamableHTTP|NewSSE|tools/call))(?!.*?(?i:bearer|"authorization"|x-api-key|\w*auth(?!or)\w*\()).*
      - pattern-either:
          - pattern: http.ListenAndServe("$ADDRESS", ...)
          - pattern: $SERVER.Start("$ADDRESS")
      - metavariable-regex: {metavariable: $ADDRESS, regex: '^(0\.0\.0\.0)?:'}
