# The ID of a rule is its name in findings, a dot, and a variant. Files without a word of `sinks` in stage.go are not scanned.
rules:
  - id: command-injection.js-built
    languages: &languages [javascript, typescript]
    severity: ERROR
    message: A tool argument becomes part of a shell command.
    metadata: {risk: high, sure: medium, advice: &no-shell "Use execFile or spawn with a list of arguments and without a shell."}
    mode: taint
    options: &options {taint_assume_safe_numbers: true, taint_assume_safe_booleans: true, taint_assume_safe_indexes: true}
    pattern-sources:
      - &arguments
        label: ARGUMENT
        pattern-either:
          # The official SDK, and frameworks like it
          - patterns:
              - pattern-either:
                  - pattern: $SERVER.$REGISTER(..., function ($ARGS, ...) {...})
                  - pattern: $SERVER.$REGISTER(..., function $NAME($ARGS, ...) {...})
              - metavariable-regex: {metavariable: $REGISTER, regex: '^(tool|registerTool|addTool|prompt|registerPrompt)$'}
              - focus-metavariable: $ARGS
          - patterns:
              - pattern: $SERVER.$REGISTER(..., function ($URI, $ARGS, ...) {...})
              - metavariable-regex: {metavariable: $REGISTER, regex: '^(resource|registerResource)$'}
              - focus-metavariable: $ARGS
          # Handlers of requests, with or without an SDK
          - pattern: $REQUEST.params.arguments
          - pattern: $REQUEST.params.uri
          - pattern: params.arguments
          - patterns:
              - pattern: $REQUEST.params
              - pattern-inside: 'const {arguments: $ARGS} = $REQUEST.params'
          # Tools as objects, and handlers in files of their own
          - patterns:
              - pattern: '({..., $KEY: function ($ARGS, ...) {...}, ...})'
              - metavariable-regex: {metavariable: $KEY, regex: '^(execute|handler|run|callback|cb)$'}
              - focus-metavariable: $ARGS
          - patterns:
              - pattern: function $NAME($ARGS, ...) {...}
              - metavariable-regex: {metavariable: $NAME, regex: '^(execute|handler|handle[A-Z]\w*|\w+(Tool|Handler))$'}
              - focus-metavariable: $ARGS
          - patterns:
              - pattern: function $NAME(..., $ARGS, ...) {...}
              - metavariable-regex: {metavariable: $NAME, regex: '(?i).*(tool|call|handle|dispatch)'}
              - metavariable-regex: {metavariable: $ARGS, regex: '^(args|toolArgs|input)$'}
              - focus-metavariable: $ARGS
      - &built
        label: BUILT
        requires: ARGUMENT
        pattern-either:
          - pattern: $A + $B
          - pattern: '`...${$A}...`'
          - pattern: '[...].join(...)'
          - pattern: $A.concat(...)
    pattern-sanitizers: &escaped
      - patterns:
          - pattern-either: [pattern: $CLEAN(...), pattern: $X.$CLEAN(...)]
          - metavariable-regex: {metavariable: $CLEAN, regex: '(?i)^(\w*(escape|quote|saniti[sz]e)\w*|parseInt|parseFloat|Number|encodeURIComponent)$'}
      - &checked
        by-side-effect: true
        patterns:
          - pattern-either:
              - pattern: $PATTERN.test($VALUE)
              - pattern: $LIST.includes($VALUE)
              - pattern: $SET.has($VALUE)
              - patterns:
                  - pattern: $CHECK($VALUE, ...)
                  - metavariable-regex: {metavariable: $CHECK, regex: '(?i).*(validate|assert|ensure|isSafe|isValid|allowed)'}
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: BUILT
        patterns: &shell
          - pattern-either:
              - patterns:
                  - pattern: $RUN($COMMAND, ...)
                  - metavariable-regex: {metavariable: $RUN, regex: '^(exec|execSync|execAsync|execPromise|execP|asyncExec|execaCommand(Sync)?)\d*$'}
              - patterns:
                  - pattern-either:
                      - pattern: $MODULE.$RUN($COMMAND, ...)
                      - pattern: (0, $MODULE.$RUN)($COMMAND, ...)
                  - metavariable-regex: {metavariable: $MODULE, regex: '(?i)(.*child_?process|cp$|shell(js)?$)'}
                  - metavariable-regex: {metavariable: $RUN, regex: '^exec(Sync)?$'}
              - pattern: promisify(exec)($COMMAND, ...)
              - patterns:
                  - pattern: $RUN($COMMAND, ...)
                  - pattern-inside: |
                      const $RUN = $PROMISIFY($EXEC);
                      ...
                  - metavariable-regex: {metavariable: $PROMISIFY, regex: '.*promisify$'}
                  - metavariable-regex: {metavariable: $EXEC, regex: '(.*\.)?exec$'}
              - pattern: require("child_process").exec($COMMAND, ...)
              - pattern: require("child_process").execSync($COMMAND, ...)
              - pattern: '$SPAWN($COMMAND, ..., {..., shell: true, ...}, ...)'
              - pattern: '$SPAWN($PROGRAM, $COMMAND, {..., shell: true, ...}, ...)'
              - patterns:
                  - pattern: $SPAWN($SHELL, [..., "-c", $COMMAND, ...], ...)
                  - metavariable-regex: {metavariable: $SHELL, regex: '.*sh.$'}
          - focus-metavariable: $COMMAND

  - id: command-injection.js-whole
    languages: *languages
    severity: WARNING
    message: A shell runs a tool argument, so any text that the model reads can run commands.
    metadata: {risk: medium, sure: medium, advice: *no-shell}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers: *escaped
    pattern-sinks:
      - {requires: ARGUMENT, patterns: *shell}

  - id: command-injection.js-unknown
    languages: *languages
    severity: INFO
    message: A shell command is put together from a parameter of a function.
    metadata: {risk: low, sure: low, advice: *no-shell}
    mode: taint
    options: *options
    pattern-sources:
      - label: ARGUMENT
        patterns:
          - pattern: function $NAME(..., $PARAMETER, ...) {...}
          - focus-metavariable: $PARAMETER
      - *built
    pattern-sanitizers: *escaped
    pattern-sinks:
      - {requires: BUILT, patterns: *shell}

  - id: code-injection.js
    languages: *languages
    severity: ERROR
    message: A tool argument is run as JavaScript.
    metadata: {risk: high, sure: medium, advice: "Parse the input instead of running it. The vm module is not a sandbox."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: eval($CODE)
              - pattern: new Function(..., $CODE)
              - pattern: $VM.runInNewContext($CODE, ...)
              - pattern: $VM.runInThisContext($CODE, ...)
              - pattern: $VM.runInContext($CODE, ...)
          - pattern-not-inside: $PAGE.evaluate(...)
          - focus-metavariable: $CODE

  - id: path-traversal.js
    languages: *languages
    severity: WARNING
    message: A tool argument selects a file, and nothing limits it to a directory.
    metadata: {risk: medium, sure: medium, advice: "Resolve the path, and check that it is inside of an allowed directory."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers:
      - *checked
      - patterns:
          - pattern-either: [pattern: $CLEAN(...), pattern: $X.$CLEAN(...)]
          - metavariable-regex: {metavariable: $CLEAN, regex: '(?i)^(basename|\w*(validate|saniti[sz]e|safe|within|inside|allowed)\w*)$'}
      - by-side-effect: true
        patterns:
          - pattern-either:
              - pattern: $VALUE.startsWith(...)
              - pattern: $VALUE.includes("..")
              - pattern: $PATH.relative($ROOT, $VALUE)
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: $USE($FILE, ...)
              - pattern: $FS.$USE($FILE, ...)
              - pattern: (0, $FS.$USE)($FILE, ...)
          - metavariable-regex: {metavariable: $USE, regex: '^((read|write|append|copy)File|readdir|unlink|rm|rmdir|create(Read|Write)Stream)(Sync)?$'}
          - focus-metavariable: $FILE

  - id: ssrf.js
    languages: *languages
    severity: WARNING
    message: A tool argument chooses the host of a request, which can be in the user's private network.
    metadata: {risk: medium, sure: medium, advice: "Allow only known hosts, or reject private addresses after resolving the name."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers:
      - *checked
      - pattern: encodeURIComponent(...)
      - pattern: new URLSearchParams(...)
      # The start of the address is fixed.
      - patterns:
          - pattern-either:
              - pattern: '`...`'
              - pattern: $A + $B
          - pattern-regex: (?s)[`"']https?://[\w.:-]+/.*|`\$\{[\w.]*(?:[A-Z_]{3}|[bB]ase|[aA]pi)[\w.]*\}.*|\b[A-Z_]{3,}\s*\+.*
      - patterns:
          - pattern: $CHECK(...)
          - metavariable-regex: {metavariable: $CHECK, regex: '(?i).*(validate|safe|allowed|build\w*url)'}
      - by-side-effect: true
        patterns:
          - pattern-either: [pattern: $VALUE.hostname, pattern: $VALUE.origin, pattern: $VALUE.startsWith(...)]
          - pattern-inside: if (<... $VALUE ...>) ...
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: fetch($URL, ...)
              - pattern: got($URL, ...)
              - pattern: 'axios({..., url: $URL, ...})'
              - patterns:
                  - pattern: $CLIENT.$METHOD($URL, ...)
                  - metavariable-regex: {metavariable: $CLIENT, regex: '^(axios|got|https?|undici|superagent)$'}
                  - metavariable-regex: {metavariable: $METHOD, regex: '^(get|post|put|patch|delete|head|request)$'}
          - focus-metavariable: $URL

  - id: unsafe-deserialization.js
    languages: *languages
    severity: ERROR
    message: A tool argument is deserialized in a format that can contain code.
    metadata: {risk: high, sure: medium, advice: "Use JSON.parse."}
    mode: taint
    pattern-sources: [*arguments]
    pattern-sinks:
      - requires: ARGUMENT
        pattern-either:
          - pattern: unserialize(...)
          - pattern: $LIBRARY.unserialize(...)
          - pattern: $LIBRARY.deepDeserialize(...)
          - pattern: '$YAML.load($TEXT, {..., schema: $YAML.DEFAULT_FULL_SCHEMA, ...})'

  - id: sql-injection.js
    languages: *languages
    severity: WARNING
    message: A tool argument becomes part of an SQL statement.
    metadata: {risk: medium, sure: medium, advice: "Pass values as parameters of the statement."}
    mode: taint
    options: *options
    pattern-sources:
      - *arguments
      - label: BUILT
        requires: ARGUMENT
        patterns:
          - pattern-either: [pattern: $A + $B, pattern: '`...${$A}...`']
          - pattern-regex: (?is)[`"']\s*(?:select|insert|update|delete|drop)\s.*
    pattern-sanitizers: *escaped
    pattern-sinks:
      - requires: BUILT
        patterns:
          - pattern-either:
              - pattern: $DB.query($SQL, ...)
              - pattern: $DB.execute($SQL, ...)
              - pattern: $DB.prepare($SQL, ...)
          - focus-metavariable: $SQL

  - id: secret-in-log.js
    languages: *languages
    severity: WARNING
    message: A secret is written to a log, which AI applications keep on disk.
    metadata: {risk: medium, sure: medium, advice: "Log only whether the secret is set."}
    mode: taint
    options: {taint_assume_safe_booleans: true, taint_assume_safe_numbers: true}
    pattern-sources:
      - patterns:
          - pattern-either:
              - pattern: process.env.$NAME
              - pattern: process.env["$NAME"]
          - metavariable-regex: {metavariable: $NAME, regex: '\w*(TOKEN|SECRET|PASSWORD|_KEY|APIKEY)$'}
      - patterns:
          - pattern: $OBJECT.$NAME
          - metavariable-regex: {metavariable: $NAME, regex: '^(password|apiKey|api_key|accessToken|access_token|clientSecret|client_secret|authorization)$'}
      - pattern: JSON.stringify(process.env, ...)
    pattern-sanitizers:
      - pattern: $SECRET.length
      - pattern: new $CLIENT(...)
      - patterns:
          - pattern: $CALL(...)
          - metavariable-regex: {metavariable: $CALL, regex: '^(?!console\.|(this\.)?log(ger)?\.|process\.std|JSON\.stringify)'}
      - pattern: '!$SECRET'
      - pattern: '$SECRET ? "..." : "..."'
    pattern-sinks:
      - patterns:
          - pattern: $LOG.$LEVEL(...)
          - metavariable-regex: {metavariable: $LOG, regex: '^(console|(this\.)?log(ger)?|process\.std(err|out))$'}
          - metavariable-regex: {metavariable: $LEVEL, regex: '^(log|error|warn|info|debug|trace|write)$'}

  - id: secret-in-log.js-environment
    languages: *languages
    severity: WARNING
    message: All environment variables are written to a log, which AI applications keep on disk.
    metadata: {risk: medium, sure: high, advice: "Log only the variables that are not secret."}
    pattern: console.$LEVEL(..., process.env, ...)

  - id: unauthenticated-http.js
    languages: *languages
    severity: WARNING
    message: The server accepts MCP requests on all network interfaces, and this file does not authenticate them.
    metadata: {risk: medium, sure: low, advice: "Listen on 127.0.0.1 and check the Origin header, or require a token."}
    patterns:
      - pattern-regex: (?s)\A(?=.*?(?:StreamableHTTPServerTransport|SSEServerTransport|tools/call|["']/(?:mcp|sse)["']))(?!.*?(?i:bearer|headers\W+authorization|\(["']authorization|x-api-key|\w*auth(?!or)\w*[(,)]|verify\w*token)).*
      - pattern-either:
          - pattern: $APP.listen($PORT)
          - pattern: $APP.listen($PORT, function (...) {...})
          - pattern: $APP.listen($PORT, "0.0.0.0", ...)
          - pattern: $APP.listen($PORT, "::", ...)
          - pattern: '$APP.listen({..., host: "0.0.0.0", ...}, ...)'
      - pattern-not: '$APP.listen({..., host: "127.0.0.1", ...}, ...)'
      - pattern-not: '$APP.listen({..., host: "localhost", ...}, ...)'
