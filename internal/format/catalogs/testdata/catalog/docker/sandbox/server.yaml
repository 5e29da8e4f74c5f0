name: sandbox
type: poci
about: {title: Sandbox}
tools: [{name: run, container: {image: fixture/run}}]
