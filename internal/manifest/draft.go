package manifest

import (
	"github.com/modelcontextprotocol/registry/pkg/model"

	"github.com/mcphub/mcphub/internal/hub"
)

// Draft returns a manifest with nothing but the package.
func Draft(name hub.Name, version string) (*Manifest, error) {
	kind, identifier := name.Package()

	spec := ServerSpec{}

	switch kind {
	case "":
		return nil, hub.Errorf(hub.Invalid, "%s is not a package", name)
	case hub.GitPackage: // the repository has the manifest
	case hub.RemotePackage:
		spec.Remote = &model.Transport{Type: model.TransportTypeStreamableHTTP, URL: identifier}
	default:
		spec.Package = &model.Package{RegistryType: kind, Identifier: identifier, Version: version, Transport: model.Transport{Type: model.TransportTypeStdio}}
		if kind == hub.OCIPackage || kind == hub.MCPBPackage { // the identifier has the version
			spec.Package.Version = ""
		}
	}

	return &Manifest{Name: string(name), Version: version, Servers: map[string]ServerSpec{"default": spec}}, nil
}
