name: boards
type: remote
dynamic: {tools: true}
meta: {category: productivity, tags: []}
about: {title: Boards, description: Boards of a team., icon: https://fixture.example/icon.png}
remote:
  transport_type: streamable-http
  url: https://mcp.boards.example/mcp
  headers: {Authorization: "Bearer ${BOARDS_TOKEN}"}
config:
  secrets: [{name: boards.token, env: BOARDS_TOKEN}]
oauth: [{provider: boards, secret: boards.token, env: BOARDS_TOKEN}]
