package launcher

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/images"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// useLockedImage makes a container start from the locked digest of its image. It fails with NotFound if the image is
// not locked.
func (ln *Launcher) useLockedImage(e *store.Locked, s *transport.Server) error {
	at, ok := images.In(s.Command, s.Args)
	if !ok {
		return nil
	}

	ref, err := images.Parse(s.Args[at])
	if err != nil {
		return err
	}

	digest := packages.LockedImage(e, ref)
	if digest == "" {
		return core.Errorf(core.NotFound, "its image %s is not locked", progress.Clean(s.Args[at]))
	}

	s.Args[at] = ln.Packages.ImageSource(e, ref).At(digest)

	return nil
}
