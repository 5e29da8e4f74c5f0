package cli

import (
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

func newHelp(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "help [all|COMMAND|TOPIC]",
		Short:   "Explain a command or a topic",
		Long:    "Lists all commands, or explains a command or one of these topics: " + strings.Join(topicNames(), ", ") + ".",
		Example: "  mcpm help all\n  mcpm help install\n  mcpm help ranges",
		RunE: func(c *cobra.Command, args []string) error {
			root := c.Root()
			if len(args) == 0 {
				return root.Help()
			}

			if args[0] == "all" {
				a.IO.Printf("%s", a.IO.Reflow(allCommands(root, a.IO.HelpWidth())))
				return nil
			}

			if t, ok := topics[args[0]]; ok {
				text := t.text + "\nManual: " + manualAddress(a, t.page) + "\n"
				if a.JSON {
					app.PrintJSON(a.IO, map[string]string{"topic": args[0], "text": text})
				} else {
					a.IO.Printf("%s", a.IO.Reflow(text))
				}

				return nil
			}

			if verb, _, err := root.Find(args); err == nil && verb != root {
				return verb.Help()
			}

			names := append(topicNames(), "all")

			for _, v := range root.Commands() {
				if !v.Hidden {
					names = append(names, v.Name())
				}
			}

			e := app.Usage("unknown command or topic %q", args[0])
			if near := jsonc.Nearest(args[0], names); near != "" {
				return e.WithHint("did you mean mcpm help %s?", near)
			}

			return e.WithHint("topics: %s", strings.Join(topicNames(), ", "))
		},
	}
}

func topicNames() []string { return slices.Sorted(maps.Keys(topics)) }

// Topics returns the topics of mcpm help.
func Topics() []string { return topicNames() }

// manualAddress returns the address of a page in the hub's manual, or else where to find it.
func manualAddress(a *app.App, page string) string {
	s, err := a.Settings()
	if err != nil || a.WithoutHub() {
		name, _, _ := strings.Cut(page, "#")
		return name + ".md in the docs folder of the source, or /docs/" + page + " on a hub"
	}

	return s.Registry + "/docs/" + page
}

// topic is a summary with at most 80 columns, and the page of the manual with the details.
type topic struct{ page, text string }

var topics = map[string]topic{
	"guard": {"guard", `The guard checks the messages between an AI application and a server. It runs in
mcpm run and mcpm gateway.

Tools, prompts, instructions, and skills that change are held back until you
accept them. Harmless changes of a server that runs from locked files pass.

  mcpm accept @acme/db    show the changes and ask
  mcpm log --denied       show what was refused, and why

Secrets that mcpm gave to a server are replaced in everything the server sends.
Calls that contain a secret are refused. Add rules to ~/.mcpmrc, for one server
or for all (*):

  "guard": {
    "@acme/db": {"tools": {"drop_*": "deny", "insert": "ask"}},
    "*": {"secrets": "mask", "timeout": "90s"}
  }

  tools       allow, ask, or deny, by name or pattern
  changes     which changes of locked files pass: harmless (default) or none
  secrets     in arguments: block (default), mask, or pass
  maxResult   largest message from a server (default 16Mi)
  timeout     longest call (default 10m)

"guard": false or MCPM_GUARD=0 disables the guard. The .mcpmrc of a project can
only add restrictions.
`},
	"hosts": {"hosts", `mcpm adds every server you install to the AI applications on this machine, such
as Claude Desktop, Cursor, and VS Code. The commands call them hosts.

  mcpm hosts list                   supported applications and their files
  mcpm hosts remove cursor          remove your servers from an application
  mcpm hosts add cursor             add them again
  mcpm hosts sync                   update the files to match mcp.json
  mcpm hosts restore cursor         restore a backup
  mcpm install NAME --host cursor   add a server to one application only
  mcpm install NAME --no-hosts      add it to none

An entry only contains the command "mcpm run NAME": updates do not change it,
and it contains no secrets. mcpm keeps comments, order, and indentation, makes a
backup first, and does not change entries that you added yourself.
`},
	"lockfile": {"lockfile", `mcpm-lock.json records exactly what is installed: the version, hub, publisher,
permissions, and digest of each server, and every npm and PyPI package that it
needs. Commit it.

  mcpm install        install what the lockfile records
  mcpm update         move to newer versions
  mcpm ci             install exactly what is locked, or fail
  mcpm cache verify   check every installed file
  mcpm rollback       restore the previous mcp.json and lockfile

mcpm run starts servers from the locked files, without npx, uvx, or a network.
If a file has changed, mcpm stops with exit code 6 and names the file.
`},
	"permissions": {"sandbox#permissions", `A server declares the permissions it needs in its mcp.json: hosts, files,
environment variables, secrets, and limits. mcpm shows them before it installs a
server, and shows new ones before it updates it.

  "permissions": {
    "network": {"outbound": ["api.example.com:443"]},
    "filesystem": [{"path": "${NOTES}", "access": "read"}],
    "secrets": ["API_TOKEN"]
  }

${NOTES} is the value that you set with mcpm config.

A server gets these permissions and those you add with mcpm allow, and no others
(mcpm help sandbox). If mcpm install finds no sandbox for it, the server has
full access to your account.
`},
	"ranges": {"versions", `A range in mcp.json says which versions of a server a project accepts. The
syntax is that of npm:

  1.4.2            exactly this version
  ^1.4.2           1.4.2 or later, below 2.0.0 (^0.4.2: below 0.5.0)
  ~1.4.2           1.4.2 or later, below 1.5.0
  1.x, 1.4.x, *    any version that starts like this
  >=1.4 <3         both conditions
  1.4.0 - 2.1.0    from 1.4.0 to 2.1.0, both included
  ^1.4 || ^2.1     either range
  latest, beta     a tag, which the publisher moves

mcpm keeps the locked version while it matches. Otherwise it takes the highest
match that is not deprecated. It takes a prerelease only if the range names one
of the same version, such as ^2.0.0-beta.1, and no stable version matches.

mcpm install NAME writes ^VERSION to mcp.json, and VERSION with --exact.
`},
	"sandbox": {"sandbox", `On Linux, servers run in a sandbox. A server gets the permissions that it
declares and those that you allow, and no others:

  mcpm allow NAME net=api.acme.example:443   connect to a host and port
  mcpm allow NAME listen=8080                be reached at a port of localhost
  mcpm allow NAME read=~/Notes               read a file or directory
  mcpm allow NAME write=./out                read and change it
  mcpm allow NAME env=TZ                     read an environment variable
  mcpm allow NAME memory=2Gi                 use more memory (default 1Gi)
  mcpm allow NAME subprocess                 start other programs
  mcpm allow NAME browser=app.example.com    open its pages in your browser
  mcpm allow NAME login=aws                  use your login for AWS, Kubernetes
                                             (kubernetes), or Google (gcloud)
  mcpm allow NAME waive=limits               start although this machine cannot
                                             enforce limits (or files, network,
                                             programs)

  mcpm allow NAME                            show all permissions
  mcpm allow NAME --remove net=HOST:PORT     remove one
  mcpm allow NAME --everything               run without a sandbox
  mcpm allow NAME --reset                    remove all that you allowed

Permissions apply to this project, or to all projects with -g. For one run, use
mcpm run NAME --allow KIND=VALUE or --sandbox=false. To find out what a server
needs, use mcpm run --learn NAME.

The sandbox requires Linux 5.13 or later, macOS, or Windows with Docker Desktop
or Podman. mcpm doctor tests it on this machine. Where Linux refuses namespaces,
as in containers and on Ubuntu, it uses Landlock and seccomp. A server can then
learn the names and sizes of your files, and your programs can reach its ports.
`},
	"secrets": {"secrets", `mcpm config stores the values that a server needs. Secrets, such as tokens and
passwords, go to the system keychain, never to mcp.json, the lockfile, or the
files of AI applications.

  mcpm config @acme/db --set TOKEN      ask for it, or read it from a pipe
  mcpm config @acme/db --get TOKEN      show it
  mcpm config @acme/db --unset TOKEN    delete it
  mcpm config -g @acme/db --set TOKEN   store it for all projects

Without a keychain (containers, CI, SSH), mcpm stores secrets encrypted in
secrets.age under MCPM_HOME, with the key in secrets.key next to it. To keep the
key elsewhere, set MCPM_SECRETS_KEY to an age secret key or a passphrase of at
least 12 characters; mcpm run needs it, too. MCPM_SECRETS=keychain or file
selects one of the two places.

An environment variable takes precedence over a stored value, except for remote
servers, which only get values from mcpm config.
`},
	"workspaces": {"workspaces", `A workspace is a repository with several servers and one mcpm-lock.json. The
mcp.json at its root lists their directories:

  { "workspaces": ["servers/*", "!servers/old"] }

Each matching directory with an mcp.json is a member.

  mcpm init -w servers/new              create a member
  mcpm install                          install for all members (at the root)
  mcpm install -w @acme/web @acme/db    add a dependency to one member
  mcpm update --filter "./servers/*"    update the members that match
  mcpm publish --filter "@acme/*"       publish them in order of dependency

"workspace:^" as a range means another member, which runs from its directory.
mcpm publish replaces it with the published range.
`},
}
