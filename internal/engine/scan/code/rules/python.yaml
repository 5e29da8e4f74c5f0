# The ID of a rule is its name in findings, a dot, and a variant. Files without a word of `sinks` in stage.go are not scanned.
rules:
  - id: command-injection.py-built
    languages: [python]
    severity: ERROR
    message: A tool argument becomes part of a shell command.
    metadata: {risk: high, sure: medium, advice: &no-shell "Pass a list of arguments to subprocess.run, without shell=True."}
    mode: taint
    options: &options {taint_assume_safe_numbers: true, taint_assume_safe_booleans: true, taint_assume_safe_indexes: true}
    pattern-sources:
      - &arguments
        label: ARGUMENT
        pattern-either:
          # FastMCP and the official SDK
          - patterns:
              - pattern-either:
                  - pattern: |
                      @$SERVER.$REGISTER(...)
                      def $TOOL(..., $ARGUMENT, ...): ...
                  - pattern: |
                      @$SERVER.$REGISTER
                      def $TOOL(..., $ARGUMENT, ...): ...
              - metavariable-regex: {metavariable: $REGISTER, regex: '^(tool|call_tool|resource|read_resource|prompt|get_prompt)$'}
              - metavariable-regex: {metavariable: $ARGUMENT, regex: '^(?!(self|ctx|context)$)'}
              - focus-metavariable: $ARGUMENT
          - patterns:
              - pattern: |
                  def $TOOL(..., $ARGUMENT, ...): ...
              - pattern-either:
                  - pattern-inside: |
                      ...
                      $SERVER.add_tool($TOOL, ...)
                  - pattern-inside: |
                      ...
                      $SERVER.tool(...)($TOOL)
              - focus-metavariable: $ARGUMENT
          # Handlers of requests, with or without an SDK
          - patterns:
              - pattern: |
                  def $HANDLER(..., $ARGUMENT, ...): ...
              - metavariable-regex: {metavariable: $HANDLER, regex: '.*(tool|call|handle|dispatch|run|execute)'}
              - metavariable-regex: {metavariable: $ARGUMENT, regex: '^(arguments|tool_args|tool_input)$'}
              - focus-metavariable: $ARGUMENT
          - patterns:
              - pattern: |
                  def $HANDLER(..., $ARGUMENT, ...): ...
              - metavariable-regex: {metavariable: $HANDLER, regex: '.*(tool|call|handle)'}
              - metavariable-regex: {metavariable: $ARGUMENT, regex: '^args$'}
              - focus-metavariable: $ARGUMENT
          - pattern: $PARAMS["arguments"]
          - pattern: $PARAMS.get("arguments", ...)
          - pattern: $REQUEST.params.arguments
      - &built
        label: BUILT
        requires: ARGUMENT
        pattern-either: &joined
          - pattern: $A + $B
          - pattern: $A % $B
          - pattern: f"...{$A}..."
          - pattern: $A.format(...)
    pattern-sanitizers: &escaped
      - patterns:
          - pattern: $CLEAN(...)
          - metavariable-regex: {metavariable: $CLEAN, regex: '^(.*(quote|escape|saniti[sz]e)\w*|shlex\.join|int|float)$'}
      - &checked
        by-side-effect: true
        patterns:
          - pattern-either:
              - pattern: $VALUE not in $ALLOWED
              - pattern: re.fullmatch($PATTERN, $VALUE, ...)
              - pattern: re.match($PATTERN, $VALUE, ...)
              - pattern: $PATTERN.fullmatch($VALUE)
              - pattern: $VALUE.isalnum()
              - patterns:
                  - pattern: $CHECK($VALUE, ...)
                  - metavariable-regex: {metavariable: $CHECK, regex: '.*(validate|ensure|is_safe|is_valid|allowed|check_(?!output|call))'}
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: BUILT
        patterns: &shell
          - pattern-either:
              - pattern: os.system($COMMAND)
              - pattern: os.popen($COMMAND, ...)
              - pattern: subprocess.$RUN($COMMAND, ..., shell=True, ...)
              - pattern: subprocess.getoutput($COMMAND, ...)
              - pattern: subprocess.getstatusoutput($COMMAND, ...)
              - pattern: asyncio.create_subprocess_shell($COMMAND, ...)
              - patterns:
                  - pattern: subprocess.$RUN([$SHELL, "-c", $COMMAND, ...], ...)
                  - metavariable-regex: {metavariable: $SHELL, regex: '.*sh.$'}
          - focus-metavariable: $COMMAND

  - id: command-injection.py-whole
    languages: [python]
    severity: WARNING
    message: A shell runs a tool argument, so any text that the model reads can run commands.
    metadata: {risk: medium, sure: medium, advice: *no-shell}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers: *escaped
    pattern-sinks:
      - {requires: ARGUMENT, patterns: *shell}

  - id: command-injection.py-unknown
    languages: [python]
    severity: INFO
    message: A shell command is put together from a parameter of a function.
    metadata: {risk: low, sure: low, advice: *no-shell}
    mode: taint
    options: *options
    pattern-sources:
      - label: ARGUMENT
        patterns:
          - pattern: |
              def $NAME(..., $PARAMETER, ...): ...
          - focus-metavariable: $PARAMETER
      - *built
    pattern-sanitizers: *escaped
    pattern-sinks:
      - {requires: BUILT, patterns: *shell}

  - id: code-injection.py
    languages: [python]
    severity: ERROR
    message: A tool argument is run as Python code.
    metadata: {risk: high, sure: medium, advice: "Use ast.literal_eval or a parser. Removing __builtins__ does not make eval safe."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: eval($CODE, ...)
              - pattern: exec($CODE, ...)
          - focus-metavariable: $CODE

  - id: path-traversal.py
    languages: [python]
    severity: WARNING
    message: A tool argument selects a file, and nothing limits it to a directory.
    metadata: {risk: medium, sure: medium, advice: "Resolve the path, and check it with is_relative_to."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers:
      - *checked
      - pattern: Path(...).name
      - patterns:
          - pattern: $CLEAN(...)
          - metavariable-regex: {metavariable: $CLEAN, regex: '.*(basename|secure_filename|validate|saniti[sz]e|safe|within|inside|allowed)'}
      - by-side-effect: true
        patterns:
          - pattern-either:
              - pattern: $VALUE.is_relative_to(...)
              - pattern: $VALUE.relative_to(...)
              - pattern: $VALUE.startswith(...)
              - pattern: str($VALUE).startswith(...)
              - pattern: $ROOT not in $VALUE.parents
              - pattern: '".." in $VALUE'
              - pattern: os.path.commonpath([..., $VALUE, ...])
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: open($FILE, ...)
              - pattern: aiofiles.open($FILE, ...)
              - pattern: os.remove($FILE)
              - pattern: os.unlink($FILE)
              - pattern: os.listdir($FILE)
              - pattern: shutil.$USE($FILE, ...)
              - patterns:
                  - pattern: $FILE.$USE(...)
                  - metavariable-regex: {metavariable: $USE, regex: '^((read|write)_(text|bytes)|unlink)$'}
          - focus-metavariable: $FILE

  - id: ssrf.py
    languages: [python]
    severity: WARNING
    message: A tool argument chooses the host of a request, which can be in the user's private network.
    metadata: {risk: medium, sure: medium, advice: "Allow only known hosts, or reject private addresses after resolving the name."}
    mode: taint
    options: *options
    pattern-sources: [*arguments]
    pattern-sanitizers:
      - *checked
      # The start of the address is fixed.
      - patterns:
          - pattern-either: *joined
          - pattern-regex: (?s)f?["']https?://[\w.:-]+/.*|f["']\{[\w.]*(?:[A-Z_]{3}|base|api)[\w.]*\}.*|\b[A-Z_]{3,}\s*\+.*
      - patterns:
          - pattern: $CHECK(...)
          - metavariable-regex: {metavariable: $CHECK, regex: '.*(validate|safe|allowed|quote|urlencode)'}
      - by-side-effect: true
        patterns:
          - pattern-either: [pattern: urlparse($VALUE).hostname, pattern: urllib.parse.urlparse($VALUE).hostname, pattern: $VALUE.startswith(...)]
          - focus-metavariable: $VALUE
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: urllib.request.urlopen($URL, ...)
              - pattern: requests.request($METHOD, $URL, ...)
              - patterns:
                  - pattern-either:
                      - pattern: requests.$METHOD($URL, ...)
                      - pattern: httpx.$METHOD($URL, ...)
                      - patterns:
                          - pattern: $CLIENT.$METHOD($URL, ...)
                          - pattern-either:
                              - pattern-inside: "with httpx.$CLASS(...) as $CLIENT:\n  ..."
                              - pattern-inside: "with aiohttp.$CLASS(...) as $CLIENT:\n  ..."
                      - patterns:
                          - pattern: $CLIENT.$METHOD($URL, ...)
                          - metavariable-regex: {metavariable: $CLIENT, regex: '^(self\.)?_?(http_?)?(client|session)$'}
                          - pattern-either: [pattern-inside: "import httpx\n...", pattern-inside: "import aiohttp\n...", pattern-inside: "import requests\n..."]
                  - metavariable-regex: {metavariable: $METHOD, regex: '^(get|post|put|patch|delete|head)$'}
          - focus-metavariable: $URL

  - id: unsafe-deserialization.py
    languages: [python]
    severity: ERROR
    message: A tool argument is deserialized in a format that can contain code.
    metadata: {risk: high, sure: medium, advice: "Use json.loads or yaml.safe_load."}
    mode: taint
    pattern-sources: [*arguments]
    pattern-sinks:
      - requires: ARGUMENT
        patterns:
          - pattern-either:
              - pattern: pickle.loads(...)
              - pattern: pickle.load(...)
              - pattern: pickle.Unpickler(...)
              - pattern: dill.loads(...)
              - pattern: dill.load(...)
              - pattern: cloudpickle.loads(...)
              - pattern: marshal.loads(...)
              - pattern: jsonpickle.decode(...)
              - pattern: joblib.load(...)
              - pattern: shelve.open(...)
              - pattern: pandas.read_pickle(...)
              - pattern: numpy.load(..., allow_pickle=True, ...)
              - pattern: torch.load(..., weights_only=False, ...)
              - pattern: yaml.unsafe_load(...)
              - pattern: yaml.load(...)
          - pattern-not-regex: (?:Safe|Base)Loader

  - id: sql-injection.py
    languages: [python]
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
          - pattern: $DB.execute($SQL, ...)
          - focus-metavariable: $SQL

  - id: secret-in-log.py
    languages: [python]
    severity: WARNING
    message: A secret is written to a log, which AI applications keep on disk.
    metadata: {risk: medium, sure: medium, advice: "Log only whether the secret is set."}
    mode: taint
    options: {taint_assume_safe_functions: true, taint_assume_safe_booleans: true, taint_assume_safe_numbers: true}
    pattern-sources:
      - patterns:
          - pattern-either:
              - pattern: os.environ["$NAME"]
              - pattern: os.environ.get("$NAME", ...)
              - pattern: os.getenv("$NAME", ...)
          - metavariable-regex: {metavariable: $NAME, regex: '\w*(TOKEN|SECRET|PASSWORD|_KEY|APIKEY)$'}
      - patterns:
          - pattern: |
              def $FUNCTION(..., $NAME, ...): ...
          - metavariable-regex: {metavariable: $NAME, regex: '^(password|api_key|access_token|client_secret)$'}
          - focus-metavariable: $NAME
      - pattern: dict(os.environ)
    pattern-sanitizers:
      - pattern: $SECRET[$START:$END]
      - pattern: $SECRET[:$END]
      - pattern: $SECRET[$START:]
      - pattern: '"..." if $SECRET else "..."'
    pattern-sinks:
      - pattern: print(...)
      - pattern: sys.stderr.write(...)
      - patterns:
          - pattern: $LOG.$LEVEL(...)
          - metavariable-regex: {metavariable: $LOG, regex: '(?i)^((self\.)?_?log(ger|ging)?|(logging\.)?get_?logger\(.*\))$'}
          - metavariable-regex: {metavariable: $LEVEL, regex: '^(debug|info|warning|error|exception|critical)$'}

  - id: unauthenticated-http.py
    languages: [python]
    severity: WARNING
    message: The server accepts MCP requests on all network interfaces, and this file does not authenticate them.
    metadata: {risk: medium, sure: low, advice: "Listen on 127.0.0.1 and check the Origin header, or require a token."}
    patterns:
      - pattern-regex: (?s)\A(?=.*?(?i:mcp|tools/call))(?!.*?(?i:bearer|["']authorization["']|x-api-key|\bauth\w*\s*=|token_verifier|auth\w*middleware|verify_\w*token)).*
      - pattern-either:
          - pattern: $START(..., host="0.0.0.0", ...)
          - pattern: $START(..., host="::", ...)
          - pattern: $SERVER.settings.host = "0.0.0.0"
          - pattern: $SERVER(("0.0.0.0", $PORT), ...)
          - pattern: $SERVER(("", $PORT), ...)
